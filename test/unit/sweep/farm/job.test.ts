/** How a sweep is cut into ranges that other machines play. */
import { describe, expect, it } from 'vitest';
import {
  decodeJob,
  decodeResult,
  encodeJob,
  encodeResult,
  LOCAL_ORIGIN,
  idOf,
  rangesOf,
  seedsOfRange,
  type Job,
} from '../../../../src/sweep/farm/job.js';
import { groupOf, parseGroup } from '../../../../src/sweep/farm/build.js';
import { waitForResult } from '../../../../src/sweep/farm/results.js';

function jobOf(first: number, seeds: number): Job {
  return {
    build: 'b1',
    subject: { kind: 'drawn', beyondQuorum: false, focus: undefined },
    asked: {
      version: '0.1.0',
      scenario: null,
      conditions: 'drawn',
      beyondQuorum: false,
      focus: null,
      checkDeterminism: false,
      first,
      seeds,
      untilPlateau: null,
      timeLimitMs: null,
      mustHit: [],
      shard: null,
    },
  };
}

it('farm: a result that was removed is asked for again', async () => {
  const results: Uint8Array[] = [];
  const read = (): Promise<Uint8Array | null> => Promise.resolve(results[0] ?? null);
  const ask = (): Promise<void> => {
    results.push(encodeResult([]));
    return Promise.resolve();
  };
  const bytes = await waitForResult({ read }, 'SWEEP.0', { ask, askEveryMs: 0 }, undefined);
  expect(decodeResult(bytes)).toEqual([]);
});

describe('farm: job', () => {
  it.each([1, 9, 10, 11, 999, 10_001, 123_457])('%i seeds: each is in one range', (seeds) => {
    const job = jobOf(7, seeds);
    const ranges = Array.from({ length: rangesOf(job) }, (_, range) => seedsOfRange(job, range));
    expect(ranges.flat()).toEqual(Array.from({ length: seeds }, (_, at) => 7 + at));
    expect(ranges.every((range) => range.length > 0)).toBe(true);
  });

  it('ten million seeds are ten thousand messages', () => {
    expect(rangesOf(jobOf(1, 10_000_000))).toBe(10_000);
  });

  it('its id identifies the request, also after it was sent', () => {
    const job = jobOf(1, 100);
    expect(idOf(decodeJob(encodeJob(job), 'b1') as Job)).toBe(idOf(job));
    expect(idOf(jobOf(2, 100))).not.toBe(idOf(job));
    expect(idOf({ ...job, build: 'b2' })).not.toBe(idOf(job));
  });

  it.each(['module', 'nats', 'unknown'])('an origin of the kind %s is refused', (kind) => {
    const job = { ...jobOf(1, 1), subject: { kind: 'scenario', plan: { origin: { kind } } } };
    expect(decodeJob(encodeJob(job as Job), 'b1')).toBe(LOCAL_ORIGIN);
  });

  it('a job of another build is refused, and so is one that is cut off anywhere', () => {
    const bytes = encodeJob(jobOf(1, 1));
    expect(decodeJob(bytes, 'b2')).toHaveProperty('refused');
    for (let length = 0; length < bytes.length; length++) {
      expect(decodeJob(bytes.subarray(0, length), 'b1')).toHaveProperty('refused');
    }
  });

  it('reports, and versions as part of a subject', () => {
    const failure = {
      verdict: 'violated',
      property: 'election safety',
      text: 'r1 and r2',
    } as const;
    const reports = [{ seed: 1, failure, simulatedMs: 12.5, cells: { 'leader:idle:kill': 2 } }];
    expect(decodeResult(encodeResult(reports))).toEqual(reports);
    expect(groupOf('1.2.3-rc.1+linux', 'b1')).toBe('1_2_3-rc_1_linux-build-b1');
    expect(parseGroup(groupOf('1.2.3', 'b1'))).toEqual({ version: '1.2.3', build: 'b1' });
    expect(parseGroup('0_1_0')).toEqual({ version: '0.1.0', build: 'unknown' });
  });
});
