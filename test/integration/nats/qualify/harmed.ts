/** Runs a scenario with `streams`, while a client outside the run plays the broken server. */
import { JetStreamAdmin } from '../../../../src/nats/jetstream/admin.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { planStreams } from '../../../../src/qualify/plan.js';
import { runStreams, type StreamsRun } from '../../../../src/qualify/run.js';
import type { Testbed } from '../../../../src/testbed/testbed.js';

export type Harm = (admin: JetStreamAdmin, signal: AbortSignal) => Promise<void>;

export const SHOWN = {
  color: false,
  details: false,
  quiet: false,
  logs: '',
  report: null,
  replay: '',
};

export async function runHarmed(
  fields: object,
  harm?: Harm,
  onServers?: (bed: Testbed) => void,
): Promise<StreamsRun> {
  const raw = { version: 1, name: 'a', duration: '2s', ...fields };
  const plan = planStreams({ raw, where: () => 'a' }, { readFile: () => '', canUpgrade: false });
  let bed: Testbed;
  const over = new AbortController();
  let harming: Promise<void> | undefined;
  const begin = async (): Promise<void> => {
    await using admin = await JetStreamAdmin.open(bed.settings);
    await harm?.(admin, over.signal);
  };
  const result = await runStreams(plan, {
    setup: { binary: findServer(process.env)! },
    signal: new AbortController().signal,
    onServers: (started) => {
      bed = started;
      onServers?.(bed);
    },
    onPhase: (phase) => void (phase === 'publishing' && (harming = begin())),
  });
  over.abort();
  await harming;
  const { faults, reasons } = result.summary;
  if (faults.length < plan.faults.length)
    throw new Error(
      `the run ended before its faults: ${reasons.map(({ text }) => text).join('; ')}`,
    );
  return result;
}
