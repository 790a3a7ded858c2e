/** Scenarios that are nearly right, drawn for property tests. */
import * as fc from 'fast-check';
import { FAULT_KINDS } from '../../../src/scenario/faults/catalog.js';
import { ALONE } from '../../../src/scenario/schema.js';
import type { FaultKind } from '../../../src/scenario/types.js';
import { ANSWER_FAULTS, DELIVERY_FAULTS } from '../../../src/scenario/faults/corruptions.js';

const odd = fc.oneof(
  fc.anything({ maxDepth: 2, withBigInt: true, withDate: true, withMap: true }),
  fc.constantFrom('', 'a\nb', '\u2028', 'leader', 'r1', '1s', '1e3', -1, 0, 1e21, Number.NaN, null),
  fc.string({ unit: 'binary', maxLength: 200 }),
);

/** Mostly right, so that checks behind the schema are reached. */
export function mostly<T>(right: fc.Arbitrary<T>): fc.Arbitrary<unknown> {
  return fc.oneof({ weight: 30, arbitrary: right }, { weight: 1, arbitrary: odd });
}

/** Rarely anything: what seldom fits what it is drawn for. */
function few<T>(unlikely: fc.Arbitrary<T>): fc.Arbitrary<T | object> {
  return fc.oneof({ weight: 5, arbitrary: fc.constant({}) }, { weight: 1, arbitrary: unlikely });
}

const count = mostly(fc.oneof(fc.integer({ min: 1, max: 300 }), fc.constantFrom('1e3', '1_0')));
const duration = mostly(fc.constantFrom('1ms', '20ms', '1.5s', '2m', '9h'));
const durations = mostly(fc.constantFrom('1ms', '20ms..50ms', '1s..2m'));
const target = mostly(
  fc.constantFrom('leader', 'leader', 'r1', 'follower', 'follower:lagging', 'any'),
);
const links = mostly(
  fc.oneof(
    fc.constantFrom('isolate:leader', 'to:follower:ahead', 'minority:with-leader', 'all', 'r1/r2'),
    fc.constant([['r1'], ['r2', 'r3']]),
  ),
);
const chance = mostly(fc.constantFrom(0.5, '0.02', 1));
const id = mostly(fc.constantFrom('a', 'b', 'c', 'faults[0]'));
const drivers = mostly(
  fc.array(fc.constantFrom('threads', 'sim', 'nats'), { minLength: 1, maxLength: 3 }),
);

const state = mostly(
  fc.oneof(
    fc.record({ skipped: count }),
    fc.record({ applied: count }),
    fc.record({ term: count }),
    fc.record({ role: fc.constantFrom('leader', 'candidate') }),
    fc.record({ moment: fc.constantFrom('elected', 'voted', 'led') }),
  ),
);
const trigger = fc.oneof(
  fc.record({ at: durations }),
  fc.record({ at: duration, every: durations, repeat: count }),
  fc.record({ when: state, within: duration }, { requiredKeys: ['when'] }),
  fc.record({ after: id, delay: duration }, { requiredKeys: ['after'] }),
);
const KIND_VALUES: Readonly<Partial<Record<FaultKind, fc.Arbitrary<unknown>>>> = {
  partition: links,
  link: links,
  originDelete: mostly(fc.constantFrom('1..20', 'next:5')),
  originPurge: mostly(fc.constantFrom(20, '1e3', 'next:5')),
  originExpire: count,
  originRecreate: count,
  spoilAnswer: mostly(fc.constantFrom(...ANSWER_FAULTS)),
  spoilDelivery: mostly(fc.constantFrom(...DELIVERY_FAULTS)),
};
const ofOne = mostly(fc.constantFrom(true, 'origin', 'all'));
const kind = fc.constantFrom(...FAULT_KINDS).chain((name) => {
  const value = KIND_VALUES[name] ?? (ALONE.includes(name) ? ofOne : target);
  return value.map((drawn) => ({ [name]: drawn }));
});
const parameters = fc.record(
  {
    id,
    on: drivers,
    to: target,
    for: duration,
    times: count,
    code: odd,
    fro: odd,
    by: duration,
    rate: chance,
    between: mostly(fc.constantFrom('peers', 'origin', 'all')),
    latency: durations,
    loss: chance,
    duplicate: chance,
    reorder: chance,
  },
  { requiredKeys: [] },
);
const fault = mostly(
  fc
    .tuple(kind, trigger, few(parameters))
    .map((parts): object => Object.assign({}, ...parts) as object),
);
const gap = mostly(fc.record({ after: count, count }));
const origin = mostly(
  fc.oneof(
    fc.record({
      synthetic: fc.record(
        { messages: count, size: count, rate: count, gaps: fc.array(gap, { maxLength: 2 }) },
        { requiredKeys: ['messages'] },
      ),
    }),
    fc.record({
      natsGaps: fc.record({
        file: mostly(fc.constantFrom('ORDERS.gaps.json', 'WIDE.gaps.json')),
        info: mostly(fc.constantFrom('ORDERS.info.json', 'WIDE.info.json')),
      }),
    }),
  ),
);
const scenario = fc.record(
  {
    version: mostly(fc.constant(1)),
    name: mostly(fc.string({ minLength: 1 })),
    origin,
    seed: count,
    replicas: mostly(fc.constantFrom(3, '5', 7)),
    election: mostly(fc.constantFrom('both', 'timers')),
    timeScale: mostly(fc.constantFrom(0.05, 'upstream')),
    mirror: mostly(fc.record({ skip: fc.constantFrom('entries', 'range') })),
    faults: mostly(fc.array(fault, { maxLength: 3 })),
    beyondQuorum: mostly(fc.boolean()),
    timeLimit: duration,
    expect: mostly(fc.record({ stallAtMost: duration })),
    extra: odd,
  },
  { requiredKeys: ['version', 'name', 'origin'] },
);
/** Every optional key is drawn half the time; a key that is not known spoils all, so rarely. */
export const likely = fc.tuple(scenario, fc.integer({ min: 0, max: 9 })).map(([drawn, chance]) => {
  const { extra, ...others } = drawn as Record<string, unknown>;
  return chance === 0 ? { ...others, extra } : others;
});
