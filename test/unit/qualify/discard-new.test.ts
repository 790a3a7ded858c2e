/** Drawn queues with `discard: new`, whose replicas lag and whose acknowledgements get lost. */
import { expect, it } from 'vitest';
import { createPrng } from '../../../src/base/prng.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import { misappliedLimits, wasFullOnlyBefore } from '../../../src/qualify/discard-new.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { Ledger, type Refused } from '../../../src/qualify/ledger.js';
import { BATCH_ID } from '../../../src/qualify/publisher.js';
import type { Sighting } from '../../../src/qualify/sightings.js';

const SIZE = 1_000;
const STORED_BYTES = SIZE + 31;

/** @param factor  of its limit that the server applies */
function symptomsOf(seed: number, factor: number, disturbances = new Disturbances()): string[] {
  const prng = createPrng(seed);
  const limit = prng.between('limit', 20, 60);
  const limits = prng.pick('key', [{ max_msgs: limit }, { max_bytes: limit * STORED_BYTES }]);
  const ledger = new Ledger(0);
  const refused: Refused[] = [];
  const states: Sighting[] = [];
  for (let [atMs, last, messages] = [0, 0, 0]; atMs < 40_000; atMs += 100) {
    if (messages > 0 && prng.chance('work', 1, 3)) messages--;
    const message = ledger.add('a', SIZE, atMs);
    if (messages >= factor * limit) {
      message.refusedMs = atMs;
      refused.push({ message, response: 'maximum messages exceeded', isOriginal: false });
    } else {
      [last, messages] = [last + 1, messages + 1];
      if (prng.chance('answered', 9, 10)) message.seq = last;
    }
    states.push({ first: 1, last, messages, bytes: messages * STORED_BYTES, atMs });
  }
  const lagMs = prng.between('lag', 0, 500);
  const leader = states.filter(({ atMs }) => atMs % 500 === 0);
  const follower = leader.map((each) => ({
    ...each,
    messages: each.messages + 1,
    atMs: each.atMs + lagMs,
  }));
  const facts = factsOfConfig({ name: 'S', discard: 'new', ...limits });
  return misappliedLimits({
    messages: ledger.messages,
    refused,
    subjectOf: () => 'a',
    sightings: new Map(Object.entries({ leader, follower })),
    periods: [{ facts, fromMs: 0, untilMs: Infinity }],
    disturbances,
  }).obstacles.map(({ symptom }) => symptom);
}

it.each([
  [1, []],
  [0.5, ['unavailable']],
  [1.2, ['lingering']],
])('a server that applies %d times the limit has the symptoms %j', (factor, symptoms) => {
  for (let seed = 1; seed <= 30; seed++)
    expect(symptomsOf(seed, factor), `seed ${seed}`).toEqual(symptoms);
});

it.each([
  [7_163, ['unavailable']],
  [7_850, []],
])('messages of 128 bytes are refused at %i of 8,000 bytes: %j', (bytes, symptoms) => {
  const ledger = new Ledger(0);
  const refused = Array.from({ length: 10 }, (_, at): Refused => {
    const message = Object.assign(ledger.add('a', 128, at + 1), { refusedMs: at + 1 });
    return { message, response: 'maximum bytes exceeded', isOriginal: false };
  });
  const facts = factsOfConfig({ name: 'S', discard: 'new', max_bytes: 8_000 });
  const found = misappliedLimits({
    messages: ledger.messages,
    refused,
    subjectOf: () => 'a',
    sightings: new Map([['n1', [{ first: 1, last: 45, messages: 45, bytes, atMs: 0 }]]]),
    periods: [{ facts, fromMs: 0, untilMs: Infinity }],
    disturbances: new Disturbances(),
  });
  expect(found.obstacles.map(({ symptom }) => symptom)).toEqual(symptoms);
});

/** Ten messages are refused at 20 s, while the replica reports this many on another subject. */
function refusedAt(
  messages: number,
  configs: readonly object[],
  { fields = {}, hasMarkers = false, disturbances = new Disturbances() } = {},
): string {
  const ledger = new Ledger(0);
  const refused = Array.from({ length: 10 }, (): Refused => {
    const message = Object.assign(ledger.add('a', SIZE, 20_000), { refusedMs: 20_000, ...fields });
    return { message, response: 'maximum messages exceeded' };
  });
  const periods = configs.map((config, at) => ({
    facts: factsOfConfig({ name: 'S', discard: 'new', ...config }),
    fromMs: 5_000 * at,
    untilMs: at + 1 < configs.length ? 5_000 * (at + 1) : Infinity,
  }));
  const sightings = new Map([['n1', [{ first: 1, last: messages, messages, atMs: 0 }]]]);
  const history = { messages: ledger.messages, refused, subjectOf: () => 'a', sightings };
  const found = misappliedLimits({ ...history, periods, disturbances }, hasMarkers ? 0 : Infinity);
  if (found.obstacles.length > 0) return 'fails';
  return found.hasDoubtful ? 'named' : 'passes';
}

it('refusals in spite of room are named if a fault, a marker or a replaced limit can explain them', () => {
  const [five, disturbances] = [{ max_msgs: 5 }, new Disturbances()];
  disturbances.upset('kill', 0, true);
  expect([
    refusedAt(5, [five]),
    refusedAt(0, [five]),
    refusedAt(0, [five], { disturbances }),
    refusedAt(0, [five], { hasMarkers: true }),
    refusedAt(5, [five, { max_msgs: 100 }]),
  ]).toEqual(['passes', 'fails', 'named', 'named', 'named']);
});

it('a batch can be refused for a full subject that its commit does not have', () => {
  const configs = [{ discard_new_per_subject: true, max_msgs_per_subject: 5 }];
  const fields = { headers: { [BATCH_ID]: 'b' } };
  expect([refusedAt(5, configs), refusedAt(5, configs, { fields })]).toEqual(['fails', 'passes']);
});

it('nothing counts while a fault is in effect', () => {
  const disturbances = new Disturbances();
  disturbances.upset('kill', 0, true);
  expect([0.5, 1.2].flatMap((factor) => symptomsOf(1, factor, disturbances))).toEqual([]);
});

/** One message a second, of which the stream takes those on `a`, and keeps them. */
function symptomsUnder(
  configs: readonly object[],
  subjectAt: (second: number) => string,
  unanswered = -1,
): string[] {
  const ledger = new Ledger(0);
  const refused: Refused[] = [];
  const reports = Array.from({ length: 30 }, (_, second): Sighting => {
    const atMs = 1_000 * second;
    const message = ledger.add(subjectAt(second), SIZE, atMs);
    if (message.subject === 'a') ledger.acknowledge(message, ledger.acknowledged.size + 1);
    else if (second !== unanswered)
      refused.push({
        message: Object.assign(message, { refusedMs: atMs }),
        response: 'maximum messages exceeded',
        isOriginal: false,
      });
    return { first: 1, last: ledger.acknowledged.size, messages: ledger.acknowledged.size, atMs };
  });
  const periods = configs.map((config, at) => ({
    facts: factsOfConfig({ name: 'S', discard: 'new', ...config }),
    fromMs: 5_000 * at,
    untilMs: at + 1 < configs.length ? 5_000 * (at + 1) : Infinity,
  }));
  return misappliedLimits({
    messages: ledger.messages,
    refused,
    subjectOf: ({ subject }) => subject,
    sightings: new Map([['n1', reports]]),
    periods,
    disturbances: new Disturbances(),
  }).obstacles.map(({ symptom }) => symptom);
}

it('a full subject does not excuse the refusals of an empty one', () => {
  const config = { discard_new_per_subject: true, max_msgs_per_subject: 5 };
  expect(symptomsUnder([config], (second) => (second < 5 ? 'a' : 'b'))).toEqual(['unavailable']);
});

it('an unanswered message may have filled its subject', () => {
  const config = { discard_new_per_subject: true, max_msgs_per_subject: 1 };
  const subjectAt = (second: number): string => (second === 0 ? 'a' : 'b');
  expect(symptomsUnder([config], subjectAt)).toEqual(['unavailable']);
  expect(symptomsUnder([config], subjectAt, 1)).toEqual([]);
});

it('a stream may keep more than a lowered limit, but take no more', () => {
  const configs = [{ max_msgs: 100 }, { max_msgs: 2 }];
  expect(symptomsUnder(configs, (second) => (second < 5 ? 'a' : 'b'))).toEqual([]);
  expect(symptomsUnder(configs, () => 'a')).toEqual(['lingering']);
});

it.each([1, 50])('an excess of %i is an amount, so a comparison sees it grow', (excess) => {
  const messages = 5 + excess;
  const reports = Array.from({ length: 30 }, (_, at) => ({
    first: at + 1,
    last: at + messages,
    messages,
    atMs: 1_000 * at,
  }));
  const facts = factsOfConfig({ name: 'S', discard: 'new', max_msgs: 5 });
  const found = misappliedLimits({
    messages: [],
    refused: [],
    subjectOf: () => 'a',
    sightings: new Map([['n1', reports]]),
    periods: [{ facts, fromMs: 0, untilMs: Infinity }],
    disturbances: new Disturbances(),
  });
  expect(found.obstacles.map(({ amounts }) => amounts)).toEqual([
    { 'max_msgs during the run': excess },
  ]);
});

it.each([
  [[], false],
  [[1], true],
  [[1, 9], false],
])('after a fault at 5 ms, refusals at %j ms are all too early: %s', (timesMs, are) => {
  const response = 'maximum messages exceeded';
  const refused = timesMs.map((sentMs) => ({
    message: new Ledger(0).add('a', 16, sentMs),
    response,
  }));
  expect(wasFullOnlyBefore(5, refused)).toBe(are);
});
