import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { readInput } from '../../../src/io/input-file.js';
import { planScenario, scenarioSource } from '../../../src/scenario/parse.js';
import { refused } from '../../support/scenario/plans.js';

const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
afterAll(() => rmSync(dir, { recursive: true }));
const FIXTURES = 'test/fixtures/nats';
const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
afterEach(() => stderr.mockClear());

/** The origin that a scenario in `dir` has once it is read from here. */
function originOf(origin: object): unknown {
  const path = join(dir, 'a.yaml');
  writeFileSync(path, JSON.stringify({ version: 1, name: 'a', origin }));
  return (scenarioSource(path, readInput).raw as { origin: unknown }).origin;
}

describe('scenario: paths that a file names', () => {
  it('are relative to the file, with the current folder as a fallback', () => {
    writeFileSync(join(dir, 'S.gaps.json'), '{}');
    const info = `${FIXTURES}/ORDERS.info.json`;
    expect(originOf({ natsGaps: { file: 'S.gaps.json', info, size: 7 } })).toEqual({
      natsGaps: { file: join(dir, 'S.gaps.json'), info, size: 7 },
    });
    expect(stderr).not.toHaveBeenCalled();
  });

  it('in both folders: the one beside the scenario is read, and named once', () => {
    writeFileSync(join(dir, 'package.json'), '');
    const module = { path: 'package.json', options: { path: 'package.json' } };
    const own = join(dir, 'package.json');
    for (const _ of [1, 2]) {
      expect(originOf({ module })).toEqual({ module: { ...module, path: own } });
    }
    const line = `lockstep: ${own} is read, not package.json in the current folder\n`;
    expect(stderr.mock.calls).toEqual([[line]]);
  });

  it('credentials and contexts: a file that is there, or else the words as they are', () => {
    writeFileSync(join(dir, 'ann.creds'), '');
    const words = {
      context: 'prod',
      nkey: 'env://SEED',
      tlsCa: '/etc/ca.pem',
      stream: 'ann.creds',
    };
    expect(originOf({ nats: { ...words, creds: 'ann.creds' } })).toEqual({
      nats: { ...words, creds: join(dir, 'ann.creds') },
    });
  });

  it('nowhere: missing beside the scenario', () => {
    originOf({ natsGaps: { file: 'x.json', info: 'y.json' } });
    const path = relative('.', join(dir, 'a.yaml'));
    const { raw, where } = scenarioSource(path, readInput);
    const folder = relative('.', dir);
    expect(refused(() => planScenario(raw, where, readInput))).toBe(
      `${path}:1: origin.natsGaps: ${join(folder, 'y.json')}: no such file`,
    );
  });

  it('data that is not a scenario stays unchanged', () => {
    for (const origin of [null, [], { constructor: { path: 'a' } }, { natsGaps: 'S.gaps.json' }]) {
      expect(originOf(origin as object)).toEqual(origin);
    }
  });
});
