/**
 * Tries a plain story in place of many events: one fault of the leader, or one and then another of
 * the next leader. Where a generated run needs twenty late messages, cutting off a leader for a
 * while often does the same to the cluster. Removing events alone never leads from the one to the
 * other.
 */
import { parseDuration } from '../../base/units.js';
import type { FaultText, Scenario } from '../../scenario/schema.js';
import { eventsOf, underSeeds, withMessageFaults, withFaults } from './events.js';
import type { Attempt } from './shrinking.js';

/** Longer than an election takes by default, so that another member leads by then. */
const WHILE_MS = 450;
const LASTING = { for: `${WHILE_MS}ms` };

/** Seeds for each story: the draws decide where its faults fire. */
const SEEDS_OF_ONE = 3;
const SEEDS_OF_TWO = 2;

const CUT_OFF: FaultText = { partition: 'isolate:leader', ...LASTING };
const UNHEARD: FaultText = { partition: 'from:leader', ...LASTING };
const CLOGGED: FaultText = { clog: 'leader', ...LASTING };
const FROZEN: FaultText = { freeze: 'leader', ...LASTING };
const KILLED: FaultText = { kill: 'leader', restartAfter: '100ms' };
const FLAP: FaultText = { flap: 'leader' };
const STEP_DOWN: FaultText = { stepDown: 'leader' };

const FIRST: readonly FaultText[] = [CUT_OFF, UNHEARD, CLOGGED, FROZEN, KILLED];
const ALONE: readonly FaultText[] = [
  ...FIRST,
  FLAP,
  STEP_DOWN,
  { partition: 'to:leader', ...LASTING },
  { slowDisk: 'leader', by: '20ms', ...LASTING },
  { echo: 'leader', times: 20, by: '50ms' },
  { dropConsumer: 'origin' },
  { repeatDeliveries: 'origin', times: 5 },
  { loseDeliveries: 'origin', times: 5 },
];

const SECOND: readonly FaultText[] = [CUT_OFF, KILLED, FLAP, STEP_DOWN];

/** Tries stories as long as they have fewer events than the scenario. */
export async function plainStories(
  current: () => Scenario,
  attempt: Attempt<Scenario>,
): Promise<void> {
  const of = current();
  const healMs = parseDuration('sim.healAfter', of.sim?.healAfter);
  const stories = [
    ...storiesOfOne(healMs).map((faults) => ({ faults, seeds: SEEDS_OF_ONE })),
    ...storiesOfTwo(healMs).map((faults) => ({ faults, seeds: SEEDS_OF_TWO })),
  ];
  for (const { faults, seeds } of stories) {
    if (eventsOf(of) <= faults.length) return;
    const told = withMessageFaults(withFaults(of, faults), []);
    if (await underSeeds(told, seeds, attempt)) return;
  }
}

/** Early, in the middle and late before the healing. */
function storiesOfOne(healMs: number): FaultText[][] {
  const times = [1, 2, 3].map((quarters) => Math.floor((healMs * quarters) / 4));
  return ALONE.flatMap((fault) => times.map((atMs) => [faultAt('s1', atMs, fault)]));
}

/** The second fault fires at the election that the first causes, or when the first is over. */
function storiesOfTwo(healMs: number): FaultText[][] {
  const atMs = Math.floor(healMs / 4);
  return FIRST.flatMap((fault) => {
    const first = faultAt('s1', atMs, fault);
    return SECOND.flatMap((next): FaultText[][] => [
      [first, { ...faultAt('s2', atMs + 1, next), when: { moment: 'elected' } }],
      [first, faultAt('s2', Math.min(atMs + WHILE_MS, healMs), next)],
    ]);
  });
}

function faultAt(id: string, atMs: number, fault: FaultText): FaultText {
  return { id, ...fault, at: `${atMs}ms` };
}
