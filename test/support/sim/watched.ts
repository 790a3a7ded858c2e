/** Made-up members under the watch of one invariant. A test gives only the fields that matter. */
import { loadHasher } from '../../../src/base/hasher.js';
import { foundersOf } from '../../../src/base/member.js';
import type { Role, RoleCause } from '../../../src/core/raft/types.js';
import type { ReplicaEvent } from '../../../src/core/replica/types.js';
import type { JournalView } from '../../../src/drivers/sim/storage/log-model.js';
import type {
  Hooks,
  Invariant,
  Run,
  Watched,
} from '../../../src/drivers/sim/invariants/invariant.js';
import { DEFAULT_LIMITS } from '../../../src/drivers/sim/invariants/limits.js';
import { Watch } from '../../../src/drivers/sim/invariants/monitor.js';

export type Some<T> = T extends (...args: infer A) => infer R
  ? (...args: A) => Some<R>
  : { [K in keyof T]?: Some<T[K]> };
export type Finding = string | null;
type Calls = Hooks & { reported(event: ReplicaEvent): void };

export interface MadeUp {
  /** Calls a hook, and those derived from it. Returns the first finding. */
  on<H extends keyof Calls>(hook: H, ...args: Some<Parameters<Calls[H]>> & unknown[]): Finding;
  becomes(role: Role, term: number, cause?: RoleCause): Finding;
  /** Sets all clocks of the member. */
  at(time: number): MadeUp;
  with(node: Some<Watched>): MadeUp;
  /** Changes the member's disk. */
  holds(disk: Some<Watched['disk']>): MadeUp;
  restarts(): MadeUp;
}

export const RUN: Omit<Run, 'nodeOf' | 'founders' | 'votersOf'> = {
  hasher: await loadHasher(),
  timeScale: 0.05,
  gateOf: 'member',
  preVote: true,
  skip: 'entries',
  limits: DEFAULT_LIMITS,
  timeoutTicks: 40,
  transferTicks: 40,
  leaseTicks: 20,
  checkQuorum: true,
  hasRaft: true,
  linkFaults: () => 0,
};

/** A log by its terms, from index 1 on, written and durable. */
export function logOf(...terms: number[]): JournalView & { written: JournalView } {
  const log = { lastIndex: terms.length, termAt: (index: number) => terms[index - 1] };
  return { ...log, written: log };
}

/** Five members, of which the first `voters` vote. */
export function watched(
  invariant: Invariant,
  { voters = 3, ...settings }: Partial<Run> & { voters?: number } = {},
): Record<'r1' | 'r2' | 'r3' | 'r4' | 'r5', MadeUp> {
  const nodes: Watched[] = [];
  const run: Run = {
    ...RUN,
    nodeOf: (member) => nodes.find((node) => node.member === member)!,
    founders: foundersOf(voters),
    votersOf: () => nodes.slice(0, voters),
    ...settings,
  };
  // The watch would report only the first finding of the run.
  const found: string[] = [];
  const watchLife = invariant.watch(run);
  const watch = new Watch(run, () => undefined, [
    { ...invariant, watch: () => (life) => watchLife(life, (text) => found.push(text)) },
  ]);
  const madeUp = (slot: string): MadeUp => {
    const disk = { ...logOf(), term: 0, vote: null };
    const node = { slot, member: `${slot}.1`, isAlive: true, disk } as Watched;
    nodes.push(node);
    const self: MadeUp = {
      on(hook, ...args) {
        const life = watch.of(node);
        const calls = (hook in life ? life : life.on) as Record<
          string,
          (...args: unknown[]) => void
        >;
        calls[hook]?.(...args);
        return found.splice(0)[0] ?? null;
      },
      becomes: (role, term, cause = 'won') =>
        self.on('reported', { kind: 'role', role, term, cause }),
      at: (time) => self.with({ ticks: time, quietTicks: time, clockMs: time }),
      with(change) {
        Object.assign(node, change);
        return self;
      },
      holds(change) {
        Object.assign(disk, change);
        return self;
      },
      restarts() {
        watch.started(node);
        return self.at(0);
      },
    };
    return self.restarts();
  };
  return {
    r1: madeUp('r1'),
    r2: madeUp('r2'),
    r3: madeUp('r3'),
    r4: madeUp('r4'),
    r5: madeUp('r5'),
  };
}
