/** Lists the processes of this machine: from /proc on Linux, and with `ps` elsewhere. */
import { spawnSync } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { attempt } from '../../base/errors.js';
import { namesIn, textIn } from '../../io/directory.js';

export interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** When it began. An id is used again, but not with the same start. */
  readonly start: string;
  readonly isMarked: boolean;
}

/** What the descendants of a program inherit from it. */
export interface Marks {
  /** The name of an environment variable. */
  readonly variable: string;
  /** The real path of the file that takes their output. Only /proc shows it. */
  readonly log: string;
  /** Processes that began before this one are not examined. Default: all are. */
  readonly since?: number;
}

/** Returns the running processes. A zombie has ended. */
export type ProcessTable = (marks: Marks) => ProcessEntry[];

const PS_COLUMNS = ['pid', 'ppid', 'pgid', 'stat', 'lstart', 'command'];
const PS_ROW = /^ *(\d+) +(\d+) +(\d+) +([^Z\s]\S*) +(\w+ +\w+ +\d+ [\d:]+ \d+) (.*)$/gm;
const PS_LIMITS = { timeout: 10_000, maxBuffer: 256 * 1_048_576 };

const readProc: ProcessTable = ({ variable, log, since }) => {
  const earliest = since === undefined ? 0 : Number(statOf(since)?.start ?? 0);
  const isMarked = (pid: number): boolean =>
    textIn(`/proc/${pid}/environ`).includes(`${variable}=`) ||
    [1, 2].some((fd) => attempt(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) === log);
  return namesIn('/proc').flatMap((name) => {
    const stat = /^\d+$/.test(name) ? statOf(Number(name)) : null;
    if (stat === null) return [];
    return { ...stat, isMarked: Number(stat.start) >= earliest && isMarked(stat.pid) };
  });
};

export const readPs: ProcessTable = ({ variable }) => {
  // In this form, without a dash, `e` adds the environment on both macOS and Linux.
  const args = ['axeww', ...PS_COLUMNS.flatMap((column) => ['-o', `${column}=`])];
  const env = { PATH: '/bin:/usr/bin', LC_ALL: 'C' };
  const { output } = spawnSync('ps', args, { ...PS_LIMITS, env, encoding: 'latin1' });
  const text = attempt(() => output[1]) ?? '';
  return Array.from(text.matchAll(PS_ROW), ([, pid, parent, group, , start = '', command = '']) => {
    const ids = { pid: Number(pid), parent: Number(parent), group: Number(group) };
    return { ...ids, start, isMarked: command.includes(`${variable}=`) };
  });
};

export const listProcesses = process.platform === 'linux' ? readProc : readPs;

/** Whether one of its threads runs, or waits for a processor or the disk. Only /proc shows that. */
export function isRunnable(pid: number): boolean {
  const stateOf = (thread: string): string => fieldsIn(`/proc/${pid}/task/${thread}/stat`)[0]!;
  return namesIn(`/proc/${pid}/task`).some((thread) => ['R', 'D'].includes(stateOf(thread)));
}

/** The fields of proc_pid_stat(5), from the state on. */
function fieldsIn(path: string): string[] {
  const text = textIn(path);
  return text.slice(text.lastIndexOf(')') + 2).split(' ', 20);
}

function statOf(pid: number): Omit<ProcessEntry, 'isMarked'> | null {
  const { 0: state, 1: parent, 2: group, 17: threads, 19: start } = fieldsIn(`/proc/${pid}/stat`);
  // The first thread may be a zombie while the others still hold the sockets.
  if (start === undefined || (state === 'Z' && Number(threads) <= 1)) return null;
  return { pid, parent: Number(parent), group: Number(group), start };
}
