import { expect, it, onTestFinished, vi } from 'vitest';
import { Disturbances } from '../../../../src/qualify/disturbances.js';
import type { Published } from '../../../../src/qualify/ledger.js';
import { IDS_AT_ONCE, messageIds } from '../../../../src/qualify/workloads/message-ids.js';

it('an id that came twice at once was called a duplicate, and is new when it comes again', async () => {
  const [unanswered, unnamed] = [
    { failure: 'no answer' },
    { failure: 'duplicate', duplicateOf: 0 },
  ];
  const answers = new Map<number, object>([
    [3, unanswered],
    [4, unnamed],
  ]);
  let count = 0;
  const send = (): object => {
    const answer = answers.get(++count);
    const message = { id: count, seq: answer ? null : count, sentMs: 0, acknowledgedMs: 0 };
    return { message, duplicateOf: null, failure: null, ...answer };
  };
  const client = messageIds.clientOf({
    configs: () => [{}],
    created: () => ({}),
    periods: () => [{ facts: { config: {} }, fromMs: 0, untilMs: Infinity }],
    disturbances: { areOn: false },
    mayLackMessages: () => false,
    publisher: { send, nextSubject: () => 'a' },
  } as never);
  expect([await client.load!.step(), await client.load!.step()]).toEqual(['no answer', null]);
  const seqOf = ({ seq }: Published): number | null => seq;
  const seen = { held: new Map(), seqOf, removedMs: () => Infinity };
  expect(await client.audit(seen as never)).toContainEqual(
    expect.objectContaining({ symptom: 'lost', parts: ['duplicates'], amount: 1 }),
  );
});

/** An id is stored at 1 s and at 30 s, and the first message is gone. */
async function symptomsOfRepeat(context: object, removedMs = Infinity): Promise<string[]> {
  const messages = [1_000, 30_000].map((atMs, id) => {
    return { id, seq: id + 1, sentMs: atMs, acknowledgedMs: atMs };
  });
  const client = messageIds.clientOf({
    configs: () => [{}],
    created: () => ({}),
    periods: () => [{ facts: { config: {} }, fromMs: 0, untilMs: Infinity }],
    disturbances: { areOn: true },
    prng: { chance: () => true, pick: (_: string, [first]: unknown[]) => first },
    publisher: {
      send: () => ({ message: messages.shift(), duplicateOf: null, failure: null }),
      nextSubject: () => 'a',
    },
    ...context,
  } as never);
  while (messages.length > 0) await client.load!.step();
  const seen = { held: new Map(), seqOf: ({ seq }: Published) => seq, removedMs: () => removedMs };
  return (await client.audit(seen as never)).map(({ symptom }) => symptom);
}

it('an id is stored again after the shorter default window of the servers', async () => {
  expect(await symptomsOfRepeat({ created: () => ({ duplicate_window: 10e9 }) })).toEqual([]);
});

it.each([
  ['only a server that is down has', { lapses: [{ fromMs: 0, untilMs: 40_000 }] }, ['duplicated']],
  ['is set later', { fromMs: 35_000 }, ['duplicated']],
  ['is raised before it ends', { untilMs: 15_000 }, ['duplicated']],
  ['is raised as it ends', { untilMs: 21_000 }, []],
  ['a server has', {}, []],
])('an id is stored again after a short window that %s', async (_, times, symptoms) => {
  const periods = () => [
    { facts: { config: { duplicate_window: 20e9 } }, fromMs: 0, untilMs: 41_000, ...times },
    { facts: { config: {} }, fromMs: 0, untilMs: Infinity },
  ];
  expect(await symptomsOfRepeat({ periods })).toEqual(symptoms);
});

it.each([
  ['a step-down', ['duplicated']],
  ['a kill', []],
  ['a scaling', []],
])('the id of a removed message is stored again after %s: %j', async (fault, symptoms) => {
  const disturbances = Object.assign(new Disturbances(), { areOn: true, overMs: 60_000 });
  disturbances.upset('fault', 10_000, false);
  if (fault === 'a kill') disturbances.exit('n1', 10_000);
  const configs = () =>
    [3, fault === 'a scaling' ? 1 : 3].map((count) => ({ num_replicas: count }));
  expect(await symptomsOfRepeat({ disturbances, configs }, 2_000)).toEqual(symptoms);
});

it('the load repeats the oldest id again and again, and the newest one that a fault has met', async () => {
  vi.useFakeTimers({ now: 100_000 });
  onTestFinished(() => void vi.useRealTimers());
  const disturbances = Object.assign(new Disturbances(), { areOn: true });
  const sent: string[] = [];
  const send = (_: string, headers: Record<string, string>): object => {
    const seq = sent.push(headers['Nats-Msg-Id']!);
    return { message: { seq, acknowledgedMs: Date.now() }, duplicateOf: null, failure: null };
  };
  const { load } = messageIds.clientOf({
    configs: () => [{}],
    created: () => ({}),
    periods: () => [{ facts: { config: {} }, fromMs: 0, untilMs: Infinity }],
    disturbances,
    prng: { chance: () => false },
    publisher: { send, nextSubject: () => 'a' },
  } as never);
  for (let step = 0; step < 140; step++) {
    if (step === 101) disturbances.upset('stepDown', Date.now(), false);
    await load!.step();
    vi.advanceTimersByTime(load!.everyMs);
  }
  const repeated = sent.filter((name, at) => sent.indexOf(name) < at);
  expect(repeated).toContain(sent[100]);
  expect(sent.slice(0, 100).filter((name) => name === 'id-0')).toHaveLength(21);
});

it.each([
  ['is stored', 1, 'misreported'],
  ['is not', null, 'lost'],
])('a duplicate names another message, and its original %s', async (_, seq, symptom) => {
  const answers = [
    { message: { id: 0, seq, sentMs: 0, isRejected: seq === null }, duplicateOf: null },
    { message: { id: 1, seq: null, sentMs: 0 }, duplicateOf: 2 },
  ];
  const client = messageIds.clientOf({
    configs: () => [{}],
    created: () => ({}),
    periods: () => [],
    disturbances: { areOn: true },
    prng: { chance: () => true, pick: (_: string, [first]: unknown[]) => first },
    publisher: { send: () => ({ ...answers.shift(), failure: null }), nextSubject: () => 'a' },
  } as never);
  while (answers.length > 0) await client.load!.step();
  const seen = { held: new Map([[2, null]]), copies: [], seqOf: (each: Published) => each.seq };
  expect(await client.audit(seen as never)).toMatchObject([{ symptom, parts: ['originals'] }]);
});

it.each([
  [{ duplicateOf: 3 }, []],
  [{ duplicateOf: 0, failure: 'a duplicate without a sequence' }, []],
  [{ failure: 'duplicate message id is in process (10158)' }, []],
  [{ failure: 'no response' }, [IDS_AT_ONCE]],
])('an id comes twice at once, and the second one gets %j', async (answer, untested) => {
  let count = 0;
  const send = (): object => {
    const message = { id: ++count, seq: count === 4 ? null : count, sentMs: 0, acknowledgedMs: 0 };
    return { message, duplicateOf: null, failure: null, ...(count === 4 && answer) };
  };
  const client = messageIds.clientOf({
    configs: () => [{}],
    created: () => ({}),
    periods: () => [],
    disturbances: { areOn: false },
    publisher: { send, nextSubject: () => 'a' },
  } as never);
  expect(await client.load!.step()).toBeNull();
  expect(client.untested).toEqual(untested);
});

it.each([
  ['a refusal', { isRejected: true }, 3_000, false, ['misreported']],
  ['a refusal a moment ago', { isRejected: true }, 100, false, []],
  ['a refusal in a fault', { isRejected: true }, 3_000, true, []],
  ['no answer', {}, 3_000, false, []],
])('an id that is in process after %s', async (_, first, laterMs, isStruck, symptoms) => {
  const answers = [
    { message: { seq: null, sentMs: 0, ...first }, failure: 'full' },
    { message: { seq: null, sentMs: 50 }, failure: 'in process (10158)' },
    { message: { seq: null, sentMs: laterMs }, failure: 'in process (10158)' },
  ];
  const client = messageIds.clientOf({
    disturbances: { areOn: true, overMs: 0, isStruck: () => isStruck, isHeld: () => false },
    publisher: { send: () => ({ ...answers.shift(), duplicateOf: null }), nextSubject: () => 'a' },
  } as never);
  while (answers.length > 0) await client.load!.step();
  const found = await client.audit({ held: new Map(), seqOf: () => null } as never);
  expect(found.map(({ symptom }) => symptom)).toEqual(symptoms);
});
