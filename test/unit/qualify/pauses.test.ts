/** Stalls between faults. One message is due each second, and a server is down from 60 s to 70 s. */
import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { pausesOf } from '../../../src/qualify/pauses.js';
import type { TestedStream } from '../../../src/qualify/stream.js';
import { Deliveries } from '../../../src/qualify/workloads/deliveries.js';

type Who = 'stream' | 'mirror' | 'consumer';

function symptomsOf(who: Who, [from, until]: readonly [number, number], limits: Json): string[] {
  const disturbances = Object.assign(new Disturbances(), { beganMs: 0, overMs: 150_000 });
  disturbances.upset('kill', 60_000, true);
  disturbances.release('kill', 70_000);
  const deliveries = new Deliveries(true);
  const first = { id: 0, subject: 's', size: 16, sentMs: 0, seq: 1 };
  deliveries.add(first, { seq: 1, deliverySeq: 0, pulledMs: null }, 0);
  const messages = Array.from({ length: 150 }, (_, id) => {
    const [sentMs, seq] = [1_000 * id, id + 1];
    const atMs = 1_000 * (id > from && id < until ? until : id);
    const acknowledgedMs = who === 'stream' ? atMs : sentMs;
    const message = { id, subject: 's', size: 16, sentMs, seq, acknowledgedMs };
    // A redelivery ends the pause.
    if (id === from + 1) deliveries.add(first, { seq: 1, deliverySeq: 0, pulledMs: null }, atMs);
    deliveries.add(message, { seq, deliverySeq: seq, pulledMs: null }, atMs);
    return { ...message, last: seq, atMs };
  });
  const stream = {
    origin: who === 'mirror' ? {} : null,
    origins: [],
    ledger: { messages },
    watch: { sightings: new Map([['n1', messages]]) },
    consumers: [{ name: 'books', waits: deliveries.waits }],
    periods: () => [{ facts: factsOfConfig({ name: 'S', ...limits }) }],
  } as unknown as TestedStream;
  return pausesOf(stream, disturbances, 40_000).map(({ symptom }) => symptom);
}

it.each<[Who, [number, number], Json, string[]]>([
  ['stream', [10, 70], {}, ['unavailable']],
  ['mirror', [10, 70], {}, ['stuck']],
  ['consumer', [10, 70], {}, ['undelivered']],
  ['stream', [65, 120], {}, ['unavailable']],
  ['stream', [30, 100], {}, []],
  ['consumer', [30, 100], {}, []],
  ['stream', [10, 70], { discard: 'new', max_msgs: 10 }, []],
  ['consumer', [10, 70], { discard: 'new', max_msgs: 10 }, ['undelivered']],
])('a %s that pauses in the seconds %j, with the limits %j', (who, pause, limits, symptoms) => {
  expect(symptomsOf(who, pause, limits)).toEqual(symptoms);
});
