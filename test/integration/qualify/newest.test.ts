/** The last message of an origin, and simulated copies that may hold it back. */
import { expect, it, vi } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import type { JetStreamAdmin } from '../../../src/nats/jetstream/admin.js';
import type { Published } from '../../../src/qualify/ledger.js';
import type { NewestOptions } from '../../../src/qualify/newest-wait.js';
import { checkNewest } from '../../../src/qualify/newest.js';
import type { TestedStream } from '../../../src/qualify/stream.js';
import { SKIPPABLE } from '../../../src/qualify/untested.js';
import { afterFaults, EMPTY } from '../../support/after-faults.js';

const SUBJECTS = ['S.a', 'S.b'];
const KINDS: Readonly<Record<string, (filter: Json) => Json>> = {
  mirror: (filter) => ({ mirror: { name: 'S', ...filter } }),
  'stream with sources': (filter) => ({ sources: [{ name: 'S', ...filter }] }),
};
const FILTERS: Json[] = [{}, ...SUBJECTS.map((subject) => ({ filter_subject: subject }))];

interface Setting {
  /** The position of the copy that lacks its origin's last message. */
  readonly holdsBack?: number;
  /** What the second replica of each copy does with the last message. */
  readonly follower?: 'waits' | 'skips';
  readonly ofOrigin?: Json;
  /** Which of them removes each message at once. */
  readonly removes?: 'origin' | 'copy';
  readonly ageMs?: number;
}

/** Returns for each copy its symptom, `named` or `held`. */
async function resultsOf(configs: readonly Json[], setting: Setting = {}): Promise<string[]> {
  const { holdsBack, follower, ofOrigin, removes, ageMs = 2_000 } = setting;
  const { stream: origin, monitor } = await afterFaults({ subjects: SUBJECTS, ...ofOrigin });
  const { ledger, publisher } = origin;
  const add = (subject: string, sentMs = Date.now() - ageMs): Published => {
    const message = ledger.add(subject, 16, sentMs);
    ledger.acknowledge(message, ledger.messages.length);
    return message;
  };
  for (const subject of SUBJECTS) add(subject, 0);
  vi.spyOn(publisher, 'publish').mockImplementation((subject) => Promise.resolve(add(subject)));
  const copies: TestedStream[] = [];
  for (const [at, config] of configs.entries())
    copies.push(Object.assign((await afterFaults(config, {}, { origin })).stream, { name: at }));
  const storedIn = (at: number): Published[] =>
    ledger.messages
      .slice(0, at === holdsBack ? -1 : undefined)
      .filter((message) => copies[at]!.subjectOf(message) !== null);
  const heldIn = (at: number): Map<number, Published> =>
    new Map(
      storedIn(at).map((each, nth) => ['mirror' in copies[at]!.config ? each.seq! : nth + 1, each]),
    );
  const lastIn = (at: number): number => Math.max(0, ...heldIn(at).keys());
  monitor.copiesOf = (name) => {
    const last = lastIn(Number(name));
    const lasts = { n1: last, n2: follower === 'waits' ? last - 1 : last };
    return new Map(Object.entries(lasts).map(([server, own]) => [server, { last: own }])) as never;
  };
  const read: NewestOptions['read'] = ({ name }, server) =>
    Promise.resolve(server === 'n2' && follower === 'skips' ? new Map() : heldIn(Number(name)));
  const admin = {
    streamInfo(at: number) {
      const [last_seq, { config }] = [lastIn(at), copies[at]!];
      const created = new Date(0).toISOString();
      return Promise.resolve({ config, created, state: { ...EMPTY, last_seq } });
    },
    messageAt(at: number | 'S', seq: number) {
      const message = (at === 'S' ? ledger.messages : storedIn(at))[seq - 1]!;
      const isGone = removes === (at === 'S' ? 'origin' : 'copy');
      return Promise.resolve(isGone ? null : { payload: ledger.payloadOf(message) });
    },
  } as unknown as JetStreamAdmin;
  const { signal } = new AbortController();
  const stallAtMostMs = { copies: 0, others: 0 };
  const found = await checkNewest(copies, { admin, monitor, read, stallAtMostMs, signal });
  return copies.map(
    (copy) =>
      found.get(copy)?.symptom ??
      (copy.untested.includes(SKIPPABLE.newestOfOrigin) ? 'named' : 'held'),
  );
}

const ALL = Object.values(KINDS).flatMap((kind) => FILTERS.map(kind));

it('copies of each kind and filter get the newest message', async () => {
  expect(await resultsOf(ALL)).toEqual(ALL.map(() => 'held'));
});

it.concurrent.each([...ALL.entries()])('among them, copy %i (%j) holds it back', async (at) => {
  const results = await resultsOf(ALL, { holdsBack: at });
  expect(results.map((each) => each === 'stuck')).toEqual(ALL.map((_, nth) => nth === at));
});

it.concurrent.each<[string, Setting, string]>([
  ['mirror', { follower: 'waits' }, 'behind'],
  ['mirror', { follower: 'skips' }, 'lost'],
  ['mirror', { follower: 'skips', removes: 'origin', ageMs: -60_000 }, 'named'],
  ['stream with sources', { follower: 'waits' }, 'behind'],
  ['stream with sources', { follower: 'skips' }, 'lost'],
  ['mirror', { holdsBack: 0, removes: 'origin' }, 'named'],
  ['stream with sources', { holdsBack: 0, removes: 'origin' }, 'named'],
  ['stream with sources', { removes: 'copy' }, 'named'],
  ['mirror', { removes: 'origin', ageMs: -60_000 }, 'held'],
  ['mirror', { ofOrigin: { max_age: 1e9, subject_delete_marker_ttl: 1e9 } }, 'named'],
  [
    'mirror',
    { ofOrigin: { max_age: 1e9, subject_delete_marker_ttl: 1e9 }, ageMs: -60_000 },
    'held',
  ],
])('a %s with %j is %s', async (kind, setting, result) => {
  expect(await resultsOf([KINDS[kind]!({})], setting)).toEqual([result]);
});

it.concurrent.each([
  [1e9, 'named'],
  [600e9, 'lost'],
])('a mirror with a max_age of %i lacks it: %s', async (max_age, result) => {
  const mirror = { mirror: { name: 'S' }, max_age };
  expect(await resultsOf([mirror], { follower: 'skips' })).toEqual([result]);
});
