/** A scenario that is written down for a seed that failed. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { loadHasher } from '../../../../src/base/hasher.js';
import { OutputFolder } from '../../../../src/io/output-folder.js';
import { writeReplay } from '../../../../src/sweep/replay/replay-files.js';
import { scenarioFile } from '../../../../src/sweep/replay/scenario-file.js';
import { readInput } from '../../../../src/io/input-file.js';
import type { Scenario } from '../../../../src/scenario/schema.js';
import { drawSwarm } from '../../../../src/drivers/sim/swarm/swarm.js';

it('names the files of its origin relative to itself', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-replay-'));
  const fixture = 'test/fixtures/nats/ORDERS';
  const scenario: Scenario = {
    version: 1,
    name: 'gaps',
    seed: 1,
    expect: { stallAtMost: '1ms' },
    origin: { natsGaps: { file: `${fixture}.gaps.json`, info: resolve(`${fixture}.info.json`) } },
  };
  try {
    using folder = await OutputFolder.open(dir, { option: null, onWarning: () => undefined });
    const options = { hasher: await loadHasher(), readFile: readInput, folder };
    const { paths } = (await writeReplay(scenario, { ...options, shrink: { limitMs: 0 } }))!;
    expect(paths[0]).toBe(join(dir, 'replay-stalled-1.yaml'));
    const { natsGaps } = (parse(readFileSync(paths[0]!, 'utf8')) as Scenario).origin;
    expect(resolve(dir, natsGaps!.file)).toBe(resolve(`${fixture}.gaps.json`));
    expect(natsGaps!.info).toBe(resolve(`${fixture}.info.json`));
  } finally {
    rmSync(dir, { recursive: true });
  }
});

it('a drawn run reads back as it was, a fault on one line', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const drawn = drawSwarm(seed);
    const text = scenarioFile(drawn, ['a comment', 'of two\nlines']);
    expect(text.split('\n').slice(0, 3)).toEqual(['# a comment', '# of two lines', 'version: 1']);
    expect(parse(text), `seed ${seed}`).toEqual(drawn);
    // One that is too long for a line has a line for each key.
    const faults = text.split('\n').filter((line) => /^ {2}- (?:\{ )?id: f/.test(line));
    expect(faults).toHaveLength(drawn.faults!.length);
    expect(text.split('\n').every((line) => line.length <= 100)).toBe(true);
  }
});
