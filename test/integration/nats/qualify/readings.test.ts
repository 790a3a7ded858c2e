/** No step after the faults may hide what a reading has shown, or keep a later one from showing more. */
import { afterEach, expect, it, vi } from 'vitest';
import * as reading from '../../../../src/qualify/reading.js';
import { Recovery } from '../../../../src/qualify/recovery.js';
import { onServers } from '../../../support/nats/runs.js';
import { runHarmed } from './harmed.js';

afterEach(() => vi.restoreAllMocks());

onServers('the readings of a stream', () => {
  it('keep what an update or a wait repairs, and go on after a symptom', async () => {
    const { readCopy } = reading;
    const read = new Set<string>();
    vi.spyOn(reading, 'readCopy').mockImplementation(async (access, stream, server, range) => {
      const held = new Map(await readCopy(access, stream, server, range));
      const { name, lifts, ledger } = stream;
      const isFirst = !read.has(name);
      read.add(name);
      if (name === 'LIFTED' && lifts !== null) held.delete(1);
      if (name === 'SWAPPED' && isFirst) held.set(2, held.get(1)!);
      if (name === 'SERIES' && ledger.messages.length > 300) held.delete(300);
      if (name === 'MIRROR') held.delete(1);
      return held;
    });
    const steps = vi.spyOn(Recovery.prototype, 'steps');
    const failure = { symptom: 'unavailable', parts: ['batches'], text: 'batches fails' } as const;
    steps.mockImplementation(() => Promise.resolve([failure]));
    const streams = [
      { name: 'LIFTED', max_msg_size: 65_536 },
      { name: 'SWAPPED' },
      { name: 'SERIES' },
      { name: 'MIRROR', mirror: { name: 'SERIES' } },
    ].map((config) => ({ config }));
    const { summary } = await runHarmed({ servers: 1, streams });
    const found = summary.streams.map(({ name, symptom }) => [name, symptom]);
    expect(Object.fromEntries(found)).toEqual({
      LIFTED: 'lost',
      SWAPPED: 'duplicated',
      SERIES: 'lost',
      MIRROR: 'lost',
    });
  });
});
