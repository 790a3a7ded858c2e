import { describe, expect, test } from 'vitest';
import { LockstepError } from '../../../src/base/errors.js';
import { SearchError, type SearchReport } from '../../../src/index.js';
import { BUG_NAMES, BUGS } from '../../tools/drawn-services/bugs.js';
import { kindNamed, type DrawnService } from '../../tools/drawn-services/description.js';
import { drawService, seedsFrom } from '../../tools/drawn-services/draw.js';
import { messagesOf } from '../../tools/drawn-services/set-up.js';
import { goalsOf, type Result } from '../../tools/drawn-services/totals.js';
import { answerOf, type Verdict } from '../../tools/drawn-services/verdict.js';

const measured = (first: number): DrawnService[] =>
  seedsFrom(first, { broken: 80, correct: 40 }).map(drawService);
const many = seedsFrom(1, { broken: 1_000, correct: 500 }).map(drawService);
const distinct = <T>(values: readonly T[]): Set<T> => new Set(values);

describe('drawn services', () => {
  test('a seed always draws the same service, as plain data', () => {
    expect(JSON.parse(JSON.stringify(measured(7)))).toStrictEqual(measured(7));
    expect(distinct(measured(7).map(({ seed: _seed, ...rest }) => JSON.stringify(rest))).size).toBe(
      120,
    );
  });

  test.each([1, 2, 3, 1_000])('from seed %i, 40 are correct and each bug has 3 or 4', (first) => {
    const count = (name?: string): number =>
      measured(first).filter(({ bug }) => bug?.name === name).length;
    expect(count()).toBe(40);
    expect(distinct(BUG_NAMES.map(count))).toEqual(distinct([3, 4]));
  });

  test.each(['correct', 'broken'])('every dimension varies among the %s ones', (label) => {
    const services = many.filter(({ bug }) => (bug === null) === (label === 'correct'));
    const kinds = services.flatMap((service) => service.kinds);
    const constant = (rows: readonly object[]): string[] =>
      Object.keys(rows[0]!).filter(
        (key) => distinct(rows.map((row) => Reflect.get(row, key) as unknown)).size === 1,
      );
    expect([...constant(services), ...constant(kinds)]).toEqual(label === 'correct' ? ['bug'] : []);
    expect(distinct(services.map(({ reader }) => reader)).size).toBe(3);
    expect(distinct(services.map((service) => service.kinds.length)).size).toBe(3);
    expect(distinct(kinds.map(({ role, effect }) => `${role} ${effect}`)).size).toBe(7);
    expect(kinds.some(({ workMs }) => workMs > 1_000)).toBe(true);
  });

  test.each(BUG_NAMES)('%s fits its shapes, and is not always in the same place', (name) => {
    const places = many.flatMap((service) => {
      if (service.bug?.name !== name) return [];
      const kind = kindNamed(service, service.bug.kind);
      expect(BUGS[name].fits(service, kind)).toBe(true);
      return service.kinds.indexOf(kind);
    });
    expect(distinct(places).size).toBeGreaterThan(1);
  });

  test('a loss is not planted where a replay would repair it', () => {
    const service = many.find(({ bug }) => bug?.name === 'ackFirst')!;
    const kind = kindNamed(service, service.bug!.kind);
    expect(BUGS.ackFirst.fits({ ...service, consumer: 'ephemeral' }, kind)).toBe(false);
  });

  test('a test sends nine or ten messages, at least two of each kind', () => {
    expect(distinct(many.map((service) => messagesOf(service).length))).toEqual(distinct([9, 10]));
    expect(many.every(({ kinds }) => kinds.every(({ count }) => count >= 2))).toBe(true);
  });
});

describe('the answer of a search', () => {
  const point = { fault: 'partition' };
  const timeout = new LockstepError('timeout', 'waited');
  const harness = new LockstepError('harness', 'a server crashed');
  const undecided = new LockstepError('undecided', 'cannot decide');

  test.each([
    ['a failure under a fault', 'found', 'violated', { point }, new Error('differs')],
    ['a failure without a fault', 'faultless', 'violated', { point: null }, new Error('differs')],
    ['a timeout after a fault', 'found', 'unknown', { point }, timeout],
    ['an idle source', 'undecided', 'unknown', { point, idleSources: ['IN'] }, undecided],
    ['a timeout without a fault', 'undecided', 'unknown', { point: null }, timeout],
    ['a timeout before the fault', 'undecided', 'unknown', { point, reached: false }, timeout],
    ['a lack of evidence', 'undecided', 'unknown', { point }, undecided],
    ['a harness fault in a trial', 'harness', 'unknown', { point }, harness],
  ])('%s is %s', async (_, expected, verdict, trial, cause) => {
    const trials = [{ reached: true, idleSources: [], ...trial }];
    const report = { verdict, trials, failure: trial, lines: [], server: { version: '2.15.2' } };
    const error = new SearchError(report as unknown as SearchReport, cause);
    expect((await answerOf(Promise.reject(error))).verdict).toBe(expected);
  });

  test.each<[Verdict, number, boolean, boolean[]]>([
    ['passed', 4, true, [true, true, true, true]],
    ['faultless', 5, true, [false, true, true, true]],
    ['found', 1, false, [true, false, true, true]],
    ['faultless', 1, false, [true, false, true, true]],
    ['undecided', 2, false, [true, true, true, true]],
    ['undecided', 3, false, [true, true, false, true]],
    ['harness', 1, false, [true, true, true, false]],
  ])('the goals with %s for %i (broken: %s)', (verdict, count, isBroken, expected) => {
    let left = count;
    const results = measured(1).map((service): Result => {
      const right = service.bug === null ? 'passed' : 'found';
      const isWrong = (service.bug !== null) === isBroken && left-- > 0;
      const rest = { fault: null, server: null, text: '', seconds: 1, cpuSeconds: 1 };
      return { service, verdict: isWrong ? verdict : right, ...rest };
    });
    expect(goalsOf(results).map(({ isMet }) => isMet)).toEqual(expected);
  });
});
