/** lockstep's reading of a configuration against the server's, which prints a digest of its own. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { attempt } from '../../../../src/base/errors.js';
import { writeConfig } from '../../../../src/nats/config/write.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { CONFIG_ENV, configTexts, damagedTexts } from '../../../support/nats/config-text.js';
import { digestOf, parsed } from '../../../support/nats/config-values.js';
import { onServer } from '../../../support/nats/server.js';
import { runsIn } from '../../../support/runs.js';

const RUNS = { numRuns: 150 * runsIn(process.env, 1), seed: 1 };

const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
afterAll(() => rmSync(dir, { recursive: true }));

/** Null: the server refuses the text. */
function serversDigest(text: string, more = ''): string | null {
  writeFileSync(join(dir, 'nats.conf'), text);
  writeFileSync(join(dir, 'more.conf'), more);
  const words = ['-t', '-c', 'nats.conf'];
  const { stderr } = spawnSync(findServer(process.env)!, words, { cwd: dir, env: CONFIG_ENV });
  return /is valid \((sha256:\w+)\)/.exec(stderr.toString())?.[1] ?? null;
}

onServer("a server's configuration: the same reading", () => {
  it('of a valid text, and of what lockstep writes for it', () => {
    const property = fc.property(configTexts, ({ text, more }) => {
      const config = parsed(text, { 'more.conf': more });
      expect(serversDigest(text, more)).toBe(digestOf(config));
      expect(serversDigest(writeConfig(config, 'written').text)).toBe(digestOf(config));
    });
    fc.assert(property, RUNS);
  });

  it('of a damaged text that both accept', () => {
    let compared = 0;
    const property = fc.property(damagedTexts, ({ text, more }) => {
      const config = attempt(() => parsed(text, { 'more.conf': more }));
      const digest = config && serversDigest(text, more);
      if (digest === null) return;
      compared++;
      expect(digestOf(config!)).toBe(digest);
    });
    fc.assert(property, { ...RUNS, numRuns: 4 * RUNS.numRuns });
    expect(compared).toBeGreaterThan(RUNS.numRuns / 4);
  });
});
