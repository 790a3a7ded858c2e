/**
 * All processes that a program has started, also those that left its group or lost their parent. A
 * process belongs to the tree if it has one of the inherited marks, is in the program's group, is
 * the child of a member, or was a member before.
 */
import { randomUUID } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { attempt, ruleError } from '../../base/errors.js';
import { poll } from '../../io/waits.js';
import { isRunnable, listProcesses, type Marks, type ProcessEntry } from './process-table.js';

const ENDING = { withinMs: 5_000, everyMs: 5 };
const DRAIN_EVERY_MS = 25;
/** A tree that still grows after this many rounds has members that signals do not stop. */
const ROUNDS_MAX = 20;
const VARIABLE = /^LOCKSTEP_TREE_[\da-f]{32}$/;

export class ProcessTree {
  readonly marks: Marks;
  /** The group of the program; null: it has none of its own, or no process is left in it. */
  group: number | null = null;
  readonly #list: typeof listProcesses;
  #members: readonly ProcessEntry[] = [];
  #killing: Promise<void> | null = null;
  #isGone = false;

  constructor(marks: Marks, list = listProcesses) {
    this.marks = marks;
    this.#list = list;
  }

  /** A tree for a program that starts next. @param log  an existing file that takes its output */
  static create(log: string, list = listProcesses): ProcessTree {
    // Each tree has its own variable, so that a tree inside another one belongs to both.
    const variable = `LOCKSTEP_TREE_${randomUUID().replaceAll('-', '')}`;
    return new ProcessTree({ variable, log: realpathSync(log), since: process.pid }, list);
  }

  /**
   * The tree that a killed lockstep has left. Errors: usage, because an empty variable and the groups
   * 0 and 1 would select processes of others.
   */
  static left([variable = '', log = '', group]: readonly string[]): ProcessTree {
    const id = Number(group);
    if (!VARIABLE.test(variable) || !Number.isInteger(id) || id <= 1)
      throw ruleError('reaper', 'only lockstep starts it, for a program of its own');
    const tree = new ProcessTree({ variable, log });
    tree.group = id;
    return tree;
  }

  /** Whether a known member uses a processor, or waits for one. */
  get isRunnable(): boolean {
    return this.#members.some(({ pid }) => isRunnable(pid));
  }

  /** The environment with which the program must start. */
  marked(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
    return { ...env, [this.marks.variable]: '1' };
  }

  /** Returns the running members that lockstep may signal, and remembers them. */
  survey(): readonly ProcessEntry[] {
    // The next process of a service writes to the same log.
    const listed = this.#isGone ? [] : this.#list(this.marks);
    const all = listed.filter(({ pid }) => pid !== process.pid);
    // The id of an empty group is free for others.
    if (!all.some(({ group }) => group === this.group)) this.group = null;
    const found = new Set(
      all.filter((each) => each.isMarked || each.group === this.group || isIn(this.#members, each)),
    );
    for (const { pid } of found) for (const each of all) if (each.parent === pid) found.add(each);
    this.#members = [...found].filter(({ pid }) => send(pid, 0));
    return this.#members;
  }

  /**
   * Stops all members. The known ones stop before the others are looked for: a stopped process
   * does no more work, starts no child, and remains the parent of its children.
   */
  freeze(): void {
    if (this.group !== null) send(-this.group, 'SIGSTOP');
    const known = this.#members;
    for (const { pid } of known) send(pid, 'SIGSTOP');
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const stopped = this.#members;
      const others = this.survey().filter((each) => !isIn(stopped, each));
      for (const { pid } of others) send(pid, 'SIGSTOP');
      if (others.length === 0) break;
    }
    // These have ended since the last survey, and another process may have the id by now.
    const ended = known.filter(({ pid }) => !this.#members.some((each) => each.pid === pid));
    for (const { pid } of ended) send(pid, 'SIGCONT');
  }

  thaw(): void {
    this.survey();
    this.#signalKnown('SIGCONT');
  }

  /** Sends SIGKILL to all members before it returns. Resolves when they have ended. */
  kill(): Promise<void> {
    return (this.#killing ??= this.#kill().then(() => {
      this.#isGone = true;
    }));
  }

  /**
   * After SIGTERM to the group: waits until all members have ended, at most for the given time.
   * Once the group is empty nobody can pass the signal on, so the other members get it then.
   */
  async drain(withinMs: number): Promise<void> {
    let isTold = false;
    await poll({ withinMs, everyMs: DRAIN_EVERY_MS }, () => {
      if (this.survey().length === 0) return true;
      if (this.group === null && !isTold) this.#signalKnown('SIGTERM');
      isTold = this.group === null;
      return false;
    });
  }

  async #kill(): Promise<void> {
    this.freeze();
    this.#signalKnown('SIGKILL');
    if (this.#members.length === 0) return;
    // The caller may be in the middle of a frame, and must not wait for another survey.
    await sleep(ENDING.everyMs);
    await poll(ENDING, () => {
      this.survey();
      this.#signalKnown('SIGKILL');
      return this.#members.length === 0;
    });
  }

  /** Each member gets the signal once. */
  #signalKnown(signal: NodeJS.Signals): void {
    if (this.group !== null) send(-this.group, signal);
    for (const { pid, group } of this.#members) if (group !== this.group) send(pid, signal);
  }
}

function isIn(entries: readonly ProcessEntry[], { pid, start }: ProcessEntry): boolean {
  return entries.some((each) => each.pid === pid && each.start === start);
}

/** False: there is no such process, or it belongs to another user. */
export function send(pid: number, signal: NodeJS.Signals | 0): boolean {
  return attempt(() => process.kill(pid, signal)) !== null;
}
