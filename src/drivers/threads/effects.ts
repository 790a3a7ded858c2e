/**
 * The effect of each kind of member fault on threads. A row of scenario/faults/catalog.ts without an
 * entry here does not compile.
 */
import type { Member } from '../../base/member.js';
import type { ReplicaHost } from '../../core/replica/host.js';
import type { Kinds } from '../../scenario/faults/catalog.js';
import { flapInputs } from '../../run/faults/target.js';
import type { ActionOf, MemberAction } from '../../scenario/types.js';
import type { SharedConditions } from './conditions.js';
import type { MemberJournal } from './member-journal.js';

/** The means of a fault inside its member's thread. */
export interface Stage {
  readonly host: ReplicaHost;
  readonly journal: MemberJournal;
  readonly conditions: SharedConditions;
  /** The successor that a step-down names. */
  readonly to: Member | 'best' | null;
  readonly later: (afterMs: number, happen: () => void) => void;
}

interface Effect<Action> {
  /** Runs in the member's thread. */
  readonly inside?: (action: Action, stage: Stage) => void;
  /** Changes shared memory, from any thread. The main thread takes it back with a sign of -1. */
  readonly shared?: (
    action: Action,
    conditions: SharedConditions,
    at: number,
    sign: 1 | -1,
  ) => void;
  /** `now`: the main thread may simply terminate it. `atWrite`: it lives until its next write. */
  readonly ends?: 'now' | 'atWrite';
  /** `disk`: it counts once it has delayed a write. `host`: it explains why the host is late. */
  readonly delays?: 'disk' | 'host';
}

type Effects = {
  readonly [K in MemberAction['kind'] as Kinds[K] extends { only: string } ? never : K]: Effect<
    ActionOf<K>
  >;
};

/** Numbers in each array that `outOfMemory` adds to fill a thread's memory. */
const MEMORY_STEP = 16_384;

const EFFECTS: Effects = {
  stepDown: { inside: (_, { host, to }) => host.input({ type: 'stepDown', to }) },
  flap: {
    inside(_, { host }) {
      for (const input of flapInputs(host.replica.log.term)) host.input(input);
    },
  },
  overrun: { inside: ({ entries }, { host }) => host.input({ type: 'overrun', entries }) },
  failPropose: {
    inside({ dose, code }, { host, later }): void {
      if ('times' in dose) return host.input({ type: 'failPropose', count: dose.times, code });
      const { perMillion, forMs } = dose;
      host.input({ type: 'failByChance', perMillion, code });
      later(forMs, () => host.input({ type: 'failByChance', perMillion: -perMillion, code }));
    },
  },
  kill: { ends: 'now', inside: () => process.exit(0) },
  wipe: { ends: 'now', inside: () => process.exit(0) },
  outOfMemory: {
    inside() {
      const held: number[][] = [];
      for (;;) held.push(new Array<number>(MEMORY_STEP).fill(held.length));
    },
  },
  failWrites: { ends: 'atWrite', inside: (_, { journal }) => journal.refuse(Infinity) },
  failWriteOnce: { ends: 'atWrite', inside: (_, { journal }) => journal.refuse(1) },
  failSync: { ends: 'atWrite', inside: (_, { journal }) => journal.failSync() },
  tornTail: { ends: 'atWrite', inside: (_, { journal }) => journal.tearNext() },
  diskFull: { delays: 'disk', inside: ({ forMs }, { journal }) => journal.fill(forMs) },
  freeze: { inside: ({ forMs }, { conditions }) => conditions.block(forMs) },
  slow: {
    delays: 'host',
    shared: ({ byMs }, conditions, at, sign) => conditions.slow(at, sign * byMs),
  },
  slowDisk: {
    delays: 'disk',
    shared: ({ byMs }, conditions, at, sign) => conditions.slowDisk(at, sign * byMs),
  },
  clockRate: {
    delays: 'host',
    shared: ({ factor }, conditions, at, sign) =>
      conditions.hurry(at, sign * Math.round((factor - 1) * 1_000)),
  },
};

/** Kinds of other drivers are skipped before they get here. */
export function effectOf({ kind }: MemberAction): Effect<MemberAction> {
  return EFFECTS[kind as keyof Effects] as Effect<MemberAction>;
}
