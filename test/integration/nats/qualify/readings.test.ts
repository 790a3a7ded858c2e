/** No step after the faults may hide what a reading has shown, or keep a later one from showing more. */
import { afterEach, expect, it, vi } from 'vitest';
import type { Identify } from '../../../../src/qualify/ledger.js';
import { Recovery } from '../../../../src/qualify/recovery.js';
import { TestedStream } from '../../../../src/qualify/stream.js';
import { onServers } from '../../../support/nats/runs.js';
import { runHarmed } from './harmed.js';

afterEach(() => vi.restoreAllMocks());

/** What the readings of a stream make of its messages. Undefined: one is missing. */
function misread(stream: TestedStream): Identify {
  const { name, identify, ledger } = stream;
  let swaps = 0;
  return (found) => {
    const { seq } = found;
    if (name === 'LIFTED' && seq === 1 && stream.lifts !== null) return undefined;
    if (name === 'SWAPPED' && seq === 2 && swaps++ === 0) return ledger.messages[0];
    if ((name === 'SERIES' && seq === 300) || (name === 'MIRROR' && seq === 1)) return undefined;
    return identify(found);
  };
}

onServers('the readings of a stream', () => {
  it('keep what an update or a wait repairs, and go on after a symptom', async () => {
    vi.spyOn(TestedStream.prototype, 'needsTail').mockImplementation(function (this: TestedStream) {
      Object.assign(this, { identify: misread(this) });
      return false;
    });
    const failure = { symptom: 'unavailable', parts: ['batches'], text: 'batches fails' } as const;
    vi.spyOn(Recovery.prototype, 'steps').mockResolvedValue([failure]);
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
