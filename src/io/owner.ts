/**
 * Identifies the process that owns something on disk, so that a later process can find out whether
 * the owner still runs. A process id alone is not enough: ids are used again, also after a restart
 * of the machine, and the same id is another process in another container.
 */
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { textIn } from './directory.js';

export interface Owner {
  readonly pid: number;
  /** When the process was started, as the kernel reports it; null: this system does not. */
  readonly started: string | null;
  /** Where the process id is valid: one start of one machine, or one container. */
  readonly space: string;
}

/** Positions in `/proc/PID/stat`, counted after the name, which may contain spaces. */
const STATE_FIELD = 0;
const START_FIELD = 19;
/** The process has ended, but its parent has not asked for the exit code yet. */
const ZOMBIE = 'Z';

export function thisProcess(): Owner {
  return { pid: process.pid, started: startOf(process.pid), space: spaceOf() };
}

/**
 * Whether the process still runs. Its id must be from this space.
 *
 * @param started  null: any process with this id counts
 */
export function isRunning({ pid, started }: Pick<Owner, 'pid' | 'started'>): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
  }
  const fields = statusOf(pid);
  if (fields === null) return true;
  if (fields[STATE_FIELD] === ZOMBIE) return false;
  return started === null || fields[START_FIELD] === started;
}

function startOf(pid: number): string | null {
  return statusOf(pid)?.[START_FIELD] ?? null;
}

/** Null: this system does not report it, or the process is gone. */
function statusOf(pid: number): readonly string[] | null {
  const stat = textIn(`/proc/${pid}/stat`);
  return stat === '' ? null : stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

export function spaceOf(): string {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    return `${boot} ${readlinkSync('/proc/self/ns/pid')}`;
  } catch {
    return hostname();
  }
}
