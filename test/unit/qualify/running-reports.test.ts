/** Reports that are wrong only while the load runs. */
import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import {
  exceededLimits,
  impossibleReports,
  lateExpiries,
} from '../../../src/qualify/running-reports.js';
import type { Report, Sightings } from '../../../src/qualify/sightings.js';

/** One report in each of 30 seconds. */
function reports(reportAt: (second: number) => Report): Sightings {
  const own = Array.from({ length: 30 }, (_, at) => ({ ...reportAt(at), atMs: at * 1_000 }));
  return new Map([['n1', own]]);
}

it.each<[Partial<Report>, number, number]>([
  [{ messages: 6 }, 4, 1],
  [{ messages: 6 }, 3, 0],
  [{ bytes: 0 }, 4, 1],
  [{ messages: 0 }, 4, 1],
  [{ first: 7, messages: 0, bytes: 0 }, 4, 1],
  [{ first: 6, messages: 0, bytes: 0 }, 30, 0],
  [{ first: 0, last: 0, messages: 0, bytes: 0 }, 30, 0],
])('sequences 1 to 5 with %j in %i reports', (change, count, found) => {
  const right = { first: 1, last: 5, messages: 5, bytes: 500 };
  const sightings = reports((at) => ({ ...right, ...(at < count && change) }));
  expect(impossibleReports(sightings, new Set())).toHaveLength(found);
  expect(impossibleReports(sightings, new Set(['n1']))).toEqual([]);
});

it.each<[string, number, Json, number[], number[]]>([
  ['within the grace', 14, {}, [], []],
  ['beyond it', 20, {}, [], [5]],
  ['around a fault', 20, {}, [15_000], []],
  ['after an early fault', 20, {}, [1_000], [5]],
  ['with times to live', 20, { allow_msg_ttl: true }, [], []],
  ['without max_age', 20, { max_age: 0 }, [], []],
])('messages of 4 s stay for longer, %s', (_, seconds, change, faultsMs, amounts) => {
  const sightings = reports((last) => {
    const messages = Math.min(last, seconds);
    return { first: last - messages + 1, last, messages };
  });
  const facts = factsOfConfig({ name: 'S', max_age: 4e9, ...change });
  const disturbances = new Disturbances();
  for (const atMs of faultsMs) disturbances.upset('kill', atMs, false);
  const found = lateExpiries(sightings, [{ facts, fromMs: 0, untilMs: Infinity }], disturbances);
  expect(found.map(({ amount }) => amount)).toEqual(amounts);
});

it.each([
  [-5_000, 1],
  [5_000, 0],
])('messages stay for 20 s, though max_age fell from that to 4 s at %i ms', (setMs, found) => {
  const sightings = reports((last) => {
    const messages = Math.min(last, 20);
    return { first: last - messages + 1, last, messages };
  });
  const periods = [
    { facts: factsOfConfig({ name: 'S', max_age: 20e9 }), fromMs: -9_000, untilMs: setMs },
    { facts: factsOfConfig({ name: 'S', max_age: 4e9 }), fromMs: setMs, untilMs: Infinity },
  ];
  expect(lateExpiries(sightings, periods, new Disturbances())).toHaveLength(found);
});

it.each([
  [25_000, 1],
  [5_000, 0],
])('nothing expires, and an update at %i ms allows a time to live', (setMs, found) => {
  const sightings = reports((last) => ({ first: 1, last, messages: last }));
  const config = { name: 'S', max_age: 4e9 };
  const periods = [
    { facts: factsOfConfig(config), fromMs: 0, untilMs: setMs },
    { facts: factsOfConfig({ ...config, allow_msg_ttl: true }), fromMs: setMs, untilMs: Infinity },
  ];
  expect(lateExpiries(sightings, periods, new Disturbances())).toHaveLength(found);
});

it.each([
  [5_000, 1],
  [15_000, 0],
])('a full stream stands still, with a max_age from %i ms on', (setMs, found) => {
  const full = { first: 1, last: 5, messages: 5 };
  const sightings = new Map([
    [
      'n1',
      [
        { ...full, atMs: 0 },
        { ...full, atMs: 500, untilMs: 30_000 },
      ],
    ],
  ]);
  const periods = [
    { facts: factsOfConfig({ name: 'S' }), fromMs: 0, untilMs: setMs },
    { facts: factsOfConfig({ name: 'S', max_age: 4e9 }), fromMs: setMs, untilMs: Infinity },
  ];
  expect(lateExpiries(sightings, periods, new Disturbances())).toHaveLength(found);
});

it.each<[Json[], number, number[], string[]]>([
  [[{ max_msgs: 5 }], 4, [], ['6 messages, beyond its max_msgs']],
  [[{ max_bytes: 599 }], 4, [], ['600 bytes, beyond its max_bytes']],
  [[{ max_msgs: 6, max_bytes: 600 }], 30, [], []],
  [[{ max_msgs: 5 }], 3, [], []],
  [[{ max_msgs: 5 }], 4, [1_000], []],
  [[{ max_msgs: 5, discard: 'new' }], 30, [], []],
  [[{}, { max_msgs: 5 }], 30, [], []],
])('%j holds six messages in %i reports, with faults at %j', (configs, count, faultsMs, ends) => {
  const sightings = reports((at) => {
    const messages = at < count ? 6 : 5;
    return { first: 1, last: 6, messages, bytes: 100 * messages };
  });
  const periods = configs.map((config, at) => ({
    facts: factsOfConfig({ name: 'S', ...config }),
    fromMs: at,
    untilMs: at + 1 < configs.length ? at + 1 : Infinity,
  }));
  const disturbances = new Disturbances();
  for (const atMs of faultsMs) disturbances.upset('kill', atMs, false);
  expect(exceededLimits(sightings, periods, disturbances).map(({ text }) => text)).toEqual(
    ends.map((end) => `n1 has reported up to ${end}`),
  );
});

it.each([1, 1_000])('an excess of %i is its amount, so a comparison sees it grow', (excess) => {
  const sightings = reports(() => ({
    first: 1,
    last: 5,
    messages: 5 + excess,
    bytes: 500 + 2 * excess,
  }));
  const facts = factsOfConfig({ name: 'S', max_msgs: 5, max_bytes: 500 });
  const found = [
    ...impossibleReports(sightings),
    ...exceededLimits(sightings, [{ facts, fromMs: 0, untilMs: Infinity }], new Disturbances()),
  ];
  expect(found.map(({ amounts }) => amounts)).toEqual([
    { 'messages without a sequence': excess },
    { 'max_msgs during the run': excess },
    { 'max_bytes during the run': 2 * excess },
  ]);
});
