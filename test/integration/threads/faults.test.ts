/**
 * Every fault on every real stream, under both encodings: held, and the fault really happened.
 * LOCKSTEP_RUNS says how often; `npm run faults` asks for 20.
 */
import { describe, expect, it } from 'vitest';
import { runsIn } from '../../support/runs.js';
import { playUntilFallen } from '../../support/threads/runs.js';

const RUNS = runsIn(process.env, 1);
/** At these rates the first half of a stream lasts about 40 ms. The second waits for the fault. */
const STREAMS = { ORDERS: 8_000, TELEMETRY: 1_200, WIDE: 40, KV_SESSIONS: 20_000 };
const FAULTS = {
  'stepDown to the best': { stepDown: 'leader' },
  'stepDown to a named one': { stepDown: 'leader', to: 'r2' },
  'stepDown to nobody': { stepDown: 'leader', to: 'none' },
  kill: { kill: 'leader' },
  freeze: { freeze: 'leader', for: '60ms' },
  failPropose: { failPropose: 'leader', times: 2 },
  dropConsumer: { dropConsumer: 'origin' },
};

describe.each(Object.entries(STREAMS))('faults on %s', (stream, rate) => {
  const file = `test/fixtures/nats/${stream}`;
  const origin = { natsGaps: { file: `${file}.gaps.json`, info: `${file}.info.json`, rate } };

  describe.each(['entries', 'range'])('skip by %s', (skip) => {
    it.each(Object.entries(FAULTS))('%s', { timeout: (1 + RUNS) * 60_000 }, async (_, fault) => {
      for (let seed = 1; seed <= RUNS; seed++) {
        const kind = Object.keys(fault)[0]!;
        const { summary, reasons } = await playUntilFallen({
          seed,
          origin,
          mirror: { skip },
          holdBack: 0.5,
          faults: [{ ...fault, at: '20ms' }],
          expect: { covered: [kind] },
        });
        expect({ seed, reasons }).toEqual({ seed, reasons: [] });
        expect(summary.verdict).toBe('held');
        expect(summary.faults.map(({ status }) => status)).toEqual(['installed']);
      }
    });
  });
});
