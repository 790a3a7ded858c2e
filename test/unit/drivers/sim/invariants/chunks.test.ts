import { expect, it } from 'vitest';
import { viewOf, writeSkipRange } from '../../../../../src/core/stream/layout.js';
import { chunksBounded } from '../../../../../src/drivers/sim/invariants/chunks-bounded.js';
import { chunksGrow } from '../../../../../src/drivers/sim/invariants/chunks-grow.js';
import { watched, type Finding } from '../../../../support/sim/watched.js';

it('chunks bounded: a chunk begins before or after the end of the store', () => {
  const r1 = watched(chunksBounded).r1.with({ replica: { store: { lastSeq: 7 } } });
  const takes = (after: number): Finding => {
    const bytes = new Uint8Array(24);
    writeSkipRange(viewOf(bytes), 0, after, 10);
    const cut = { index: 9, term: 1, commands: { count: 1, bytes } };
    return r1.on('written', { vote: null, cuts: [cut], entries: [] });
  };
  expect([6, 7, 8].map(takes)).toEqual([
    'r1.1 is at 7 and takes a chunk after 6',
    null,
    'r1.1 is at 7 and takes a chunk after 8',
  ]);
});

it.each<[string, number[], boolean, Finding]>([
  ['they double', [1, 2, 5, 12], true, null],
  ['each one is lost', [1, 2, 3, 4], false, null],
  [
    'they stay small',
    [1, 2, 3, 4],
    true,
    'r1.1 sends r2.1 two chunks for entries 3 to 4, which fit into one',
  ],
])('chunks grow: %s', (_, ends, arrives, finding) => {
  const log = { lastIndex: 99, entry: () => undefined, role: 'leader', term: 1 } as const;
  const r1 = watched(chunksGrow).r1.with({ replica: { log } });
  for (let index = 1; index < 99; index++) r1.on('logged', { index, bytes: new Uint8Array(1_000) });
  const found = ends.map((index, nth) => {
    const from = ends[nth - 1] ?? 0;
    const reply = { type: 'installReply', from: 'r2.1', index: arrives ? from : 0 } as const;
    r1.on('reads', reply, { log });
    const commands = { bytes: new Uint8Array(1_000 * (index - from)) };
    return r1.on('sent', { type: 'install', to: 'r2.1', chunk: { index, commands } });
  });
  expect(found).toEqual([null, null, null, finding]);
});
