import { expect, it } from 'vitest';
import type { Json } from '../../../../src/base/json.js';
import { factsOfConfig } from '../../../../src/qualify/config.js';
import { Disturbances } from '../../../../src/qualify/disturbances.js';
import { Ledger } from '../../../../src/qualify/ledger.js';
import { skippedMarkers } from '../../../../src/qualify/workloads/marker-skips.js';
import { Passes } from '../../../../src/qualify/workloads/passes.js';

interface Case {
  readonly config?: Json;
  /** The sequence and the number of each delivery. */
  readonly deliveries?: readonly (readonly [seq: number, deliverySeq: number])[];
  readonly atMs?: number;
  readonly laterSubject?: string;
  readonly releasedMs?: number;
  readonly mayForget?: boolean;
}

/** The marker has the sequence 2, and lives from 1 s to 6 s. */
it.each<[string, Case, number[]]>([
  ['the next delivery is beyond it', {}, [2]],
  [
    'a redelivery came in between',
    {
      deliveries: [
        [1, 1],
        [1, 2],
        [3, 3],
      ],
    },
    [2],
  ],
  [
    'it was delivered',
    {
      deliveries: [
        [1, 1],
        [2, 2],
        [3, 3],
      ],
    },
    [],
  ],
  [
    'a delivery was lost',
    {
      deliveries: [
        [1, 1],
        [3, 3],
      ],
    },
    [],
  ],
  [
    'one was lost before a redelivery',
    {
      deliveries: [
        [1, 1],
        [1, 3],
        [3, 4],
      ],
    },
    [],
  ],
  ['its time can be over', { atMs: 5_900 }, []],
  ['max_age can have removed it', { config: { max_age: 1e9 } }, []],
  ['max_msgs can have removed it', { config: { max_msgs: 1 } }, []],
  ['its subject got a new message', { laterSubject: 'a' }, [2]],
  ['that can have replaced it', { laterSubject: 'a', config: { max_msgs_per_subject: 1 } }, []],
  ['a purge was sent', { releasedMs: 1_500 }, []],
  ['its only replica has crashed', { mayForget: true }, []],
])('a marker where %s', (_, own, skipped) => {
  const {
    deliveries = [
      [1, 1],
      [3, 2],
    ],
    atMs = 2_000,
    laterSubject = 'b',
  } = own;
  const config = { name: 'S', subject_delete_marker_ttl: 5e9, ...own.config };
  const [ledger, passes] = [new Ledger(0), new Passes()];
  ledger.acknowledge(ledger.add('a', 16, 0), 1);
  ledger.acknowledge(ledger.add(laterSubject, 16, 1_500), 3);
  for (const [seq, deliverySeq] of deliveries) passes.add({ seq, deliverySeq }, atMs);
  const stream: Parameters<typeof skippedMarkers>[0] = {
    configs: () => [config],
    periods: () => [{ facts: factsOfConfig(config), fromMs: 0, untilMs: Infinity }],
    ledger,
    subjectOf: ({ subject }) => subject,
    releasedMs: () => own.releasedMs ?? Infinity,
    mayForgetAck: () => own.mayForget === true,
    disturbances: new Disturbances(),
  };
  const markers = new Map([[2, { subject: 'a', storedMs: 1_000 }]]);
  expect(skippedMarkers(stream, markers, passes.jumps)).toEqual(skipped);
});
