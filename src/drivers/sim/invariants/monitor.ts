/**
 * Calls the hooks of the invariants while a simulation runs. Only the first finding of a property
 * is reported, because later ones would only follow from it.
 */
import type { Member, Slot } from '../../../base/member.js';
import type { OriginFrame } from '../../../core/mirror/types.js';
import type { Message, Persist } from '../../../core/raft/types.js';
import type { Replica } from '../../../core/replica/replica.js';
import type { Input, ReplicaEvent } from '../../../core/replica/types.js';
import { HiddenMismatch } from '../../../run/check/hidden-mismatch.js';
import type { JournalView } from '../storage/log-model.js';
import { Followers } from './followers.js';
import { Configs } from './configs.js';
import type { Hooks, Invariant, Life, Run, Watched } from './invariant.js';
import { INVARIANTS } from './list.js';
import { isOfLeader } from './messages.js';

export interface Violation {
  readonly property: string;
  readonly slot: Slot | null;
  readonly text: string;
}

export class Watch {
  readonly #run: Run;
  readonly #configs: Configs;
  readonly #watchers: readonly Watcher[];
  readonly #lives = new Map<Watched, WatchedLife>();
  /** Terms of the entries that any member applied, by index. */
  readonly #applied: number[] = [];

  constructor(
    run: Run,
    tell: (violation: Violation) => void,
    invariants: readonly Invariant[] = INVARIANTS,
  ) {
    this.#run = run;
    this.#configs = new Configs(run.founders);
    this.#watchers = invariants.map(({ property, watch }) => {
      const watchLife = watch(run);
      let isTold = false;
      return (life) =>
        watchLife(life, (text, slot = life.node.slot) => {
          if (!isTold) tell({ property, slot, text });
          isTold = true;
        });
    });
  }

  /** The term of an entry that any member applied. */
  termOf(index: number): number {
    return this.#applied[index] ?? 0;
  }

  /** A member starts from what its disk holds. */
  started(node: Watched): void {
    this.#lives.set(
      node,
      new WatchedLife(
        { run: this.#run, configs: this.#configs, node },
        this.#applied,
        this.#watchers,
      ),
    );
  }

  /** The latest life of a member that has started. */
  of(node: Watched): WatchedLife {
    return this.#lives.get(node)!;
  }
}

type Watcher = (life: Life) => Partial<Hooks>;
/** No hook takes more than two arguments. */
type AnyHook = (first: unknown, second?: unknown) => void;

/** Its methods stand for the hooks from which others are derived. The rest is called on `on`. */
class WatchedLife implements Life {
  readonly run: Run;
  readonly configs: Configs;
  readonly node: Watched;
  leads: Life['leads'] = null;
  followers = new Followers();
  transfer: Life['transfer'] = null;
  /** The hooks of all invariants together. */
  readonly on: Partial<Hooks>;
  readonly #applied: number[];
  readonly #hidden = new HiddenMismatch();
  #heardAt = -Infinity;
  /** The term of the last vote. A vote that the disk lost was never given. */
  #votedIn: number | null;
  #commit = 0;

  constructor(
    { run, configs, node }: Pick<Life, 'run' | 'configs' | 'node'>,
    applied: number[],
    watchers: readonly Watcher[],
  ) {
    this.run = run;
    this.configs = configs;
    this.node = node;
    this.#applied = applied;
    this.#votedIn = node.disk.vote === null ? null : node.disk.term;
    this.on = together(watchers.map((watch) => watch(this)));
  }

  hears(leader: Member | null): Member | null {
    return this.node.ticks - this.#heardAt < this.run.leaseTicks ? leader : null;
  }

  ordered(order: Input, replica: Replica): void {
    this.#hidden.ordered(order);
    this.on.ordered?.(order, replica);
  }

  takesIn(frame: OriginFrame): void {
    if (!this.#hidden.silencesMirror) this.on.takesIn?.(frame);
  }

  reported(event: ReplicaEvent): void {
    if (this.#hidden.hides(event)) return;
    if (event.kind === 'apply') this.#applied[event.index] = event.term;
    else if (event.kind === 'role') {
      this.leads = event.role === 'leader' ? event.term : null;
      this.transfer = null;
      if (this.leads !== null) this.followers = new Followers();
    } else if (event.kind === 'transfer' && event.state !== 'sent') {
      const begun = { to: event.to, sinceTick: this.node.quietTicks };
      this.transfer = event.state === 'started' ? begun : null;
    }
    const hook = this.on[event.kind === 'opening' ? event.state : event.kind];
    (hook as AnyHook | undefined)?.(event);
    if (event.kind === 'role' && event.role === 'leader') this.on.elected?.(event.term);
  }

  reads(message: Message, replica: Replica): void {
    this.followers.reads(message, replica);
    this.on.reads?.(message, replica);
    if (replica.log.role === 'leader' || !isOfLeader(message, replica.log.term)) return;
    this.#heardAt = this.node.ticks;
    this.on.heard?.();
  }

  sent(message: Message): void {
    if (message.type === 'voteReply' && message.granted) this.on.granted?.(message);
    this.on.sent?.(message);
  }

  written(write: Persist): void {
    const { term, vote, entries } = write;
    const log = this.#logBefore(write);
    this.on.written?.(write);
    if (vote !== null && vote !== this.node.member && term !== this.#votedIn) {
      this.#votedIn = term;
      this.on.voted?.(write, log);
    }
    const first = entries[0]?.index;
    if (first === undefined) return;
    this.on.appended?.(first, log.lastIndex);
    let termBefore = log.termAt(first - 1) ?? 0;
    for (const entry of entries) {
      this.configs.add(entry);
      this.on.logged?.(entry, termBefore);
      termBefore = entry.term;
    }
  }

  turned(replica: Replica): void {
    this.on.turned?.(replica);
    if (replica.failed !== null) return;
    this.on.stands?.(replica);
    const { commit, term } = replica.log;
    for (let index = this.#commit + 1; index <= commit; index++) {
      this.on.committed?.({ index, term: this.node.disk.written.termAt(index) ?? 0 }, term);
    }
    this.#commit = commit;
  }

  /** The log before the entries of a write. A chunk in the write replaces the written log. */
  #logBefore({ cuts }: Persist): JournalView {
    const cut = cuts?.findLast(({ commands }) => commands !== null);
    if (cut === undefined) return this.node.disk.written;
    return {
      lastIndex: cut.index,
      termAt: (index) => {
        if (index >= cut.index) return index === cut.index ? cut.term : undefined;
        return this.#applied[index] ?? 0;
      },
    };
  }
}

function together(all: readonly Partial<Hooks>[]): Partial<Hooks> {
  const byName: Record<string, AnyHook[]> = {};
  for (const hooks of all) {
    for (const [name, hook] of Object.entries(hooks)) (byName[name] ??= []).push(hook as AnyHook);
  }
  return Object.fromEntries(Object.entries(byName).map(([name, hooks]) => [name, inTurn(hooks)]));
}

function inTurn(hooks: readonly AnyHook[]): AnyHook {
  if (hooks.length === 1) return hooks[0]!;
  return (first, second) => {
    for (const hook of hooks) hook(first, second);
  };
}
