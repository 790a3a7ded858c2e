/** From the journal that a run left to a full store, beside reading the same files. */
import { once } from 'node:events';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { grouped } from '../src/base/text.js';
import { median } from '../src/bench/statistics.js';
import { held, measure, type Group, type Setting } from './measure.js';
import type { RecoveryStart } from './recovery-thread.js';
import { Scratch } from './scratch.js';
import { PAYLOAD_BYTES } from './trio/feed.js';

/** Of one journal: writing it takes much longer than reading it. */
const READS = 3;

export function recovery(setting: Setting): Group {
  const synthetic = { messages: setting.scaled(1e7), size: PAYLOAD_BYTES };
  const what = `${grouped(synthetic.messages)} messages, median of ${READS} reads`;
  const figure = { name: 'recovery', unit: 'ms', what } as const;
  const measurement = measure([figure, { ...figure, name: 'recovery, bare' }], async (signal) => {
    using scratch = new Scratch();
    const { result } = await held({ origin: { synthetic } }, setting, signal, scratch.path);
    const { messages } = result.summary.origin;
    const folder = join(scratch.path, 'r1.1');
    const ours: number[] = [];
    const bare: number[] = [];
    for (let read = 0; read < READS; read++) {
      bare.push(await timeOf({ folder, messages: null }, signal));
      ours.push(await timeOf({ folder, messages }, signal));
    }
    return [median(ours), median(bare)];
  });
  return { runs: 1, measurements: [measurement] };
}

async function timeOf(workerData: RecoveryStart, signal: AbortSignal): Promise<number> {
  const worker = new Worker(new URL('recovery-thread.js', import.meta.url), { workerData });
  try {
    const [ms] = (await once(worker, 'message', { signal })) as [number];
    return ms;
  } finally {
    await worker.terminate();
  }
}
