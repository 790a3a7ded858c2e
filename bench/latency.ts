/** The time of one commit, of a step-down and of the main job, each beside what limits it. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { grouped } from '../src/base/text.js';
import { Latencies } from '../src/bench/latencies.js';
import { median } from '../src/bench/statistics.js';
import type { Measurement } from '../src/bench/types.js';
import { planOf } from '../src/cli/run/plan.js';
import { madeOrigin } from '../src/scenario/origins/origins.js';
import { BareFile } from './bare-file.js';
import { held, measure, type Group, type Setting } from './measure.js';
import { Scratch } from './scratch.js';
import { RECORD_BYTES } from './trio/feed.js';
import { DEADLINE_MS, playTrio, type TrioWork } from './trio/trio.js';

/** Longer than the gate between two openings of one member, which would add to the time. */
const STEP_DOWN_EVERY_MS = 120;

export function commits({ scaled }: Setting): Group {
  const inMemory = { messages: scaled(20_000), isSynced: false };
  const onDisk = { messages: scaled(2_000), isSynced: true };
  const measurements = [
    commit('commit', { ...inMemory, threads: 'replica' }),
    commit('commit, bare', { ...inMemory, threads: 'bare' }),
    commit('commit, mimic', { ...inMemory, threads: 'bare', mimics: true }),
    withoutPorts(inMemory.messages),
    commit('synced commit', { ...onDisk, threads: 'replica' }),
    commit('synced commit, bare', { ...onDisk, threads: 'bare' }),
    commit('synced commit, mimic', { ...onDisk, threads: 'bare', mimics: true }),
    bareSync(onDisk.messages),
  ];
  return { runs: 5, measurements };
}

function commit(name: string, work: Omit<TrioWork, 'delivery' | 'window'>): Measurement {
  const what = `p50 of the last ${grouped(work.messages / 2)}, one after the other`;
  const figure = { name, unit: 'us', what } as const;
  return measure([figure, { ...figure, name: `${name}, from main` }], async (signal) => {
    const { inLeaderMs, fromMainMs } = await playTrio({ ...work, delivery: 1, window: 1 }, signal);
    return [warmUs(inLeaderMs), warmUs(fromMainMs)];
  });
}

/** Each run has a thread of its own: earlier replicas would change how the engine compiles. */
function withoutPorts(messages: number): Measurement {
  const what = 'three replicas in one thread';
  return measure([{ name: 'commit, no ports', unit: 'us', what }], async (asked) => {
    const signal = AbortSignal.any([asked, AbortSignal.timeout(DEADLINE_MS)]);
    const worker = new Worker(new URL('trio/one-thread.js', import.meta.url), {
      workerData: messages,
    });
    try {
      const [times] = (await once(worker, 'message', { signal })) as [number[]];
      return [warmUs(times)];
    } finally {
      await worker.terminate();
    }
  });
}

function bareSync(count: number): Measurement {
  const what = 'p50 of one record written and synced';
  return measure([{ name: 'fdatasync', unit: 'us', what }], () => {
    using scratch = new Scratch();
    using file = new BareFile(scratch.path);
    const record = new Uint8Array(RECORD_BYTES).fill(1);
    const times = Array.from({ length: count }, () => {
      const beganMs = performance.now();
      file.append(record);
      file.sync();
      return performance.now() - beganMs;
    });
    return Promise.resolve([warmUs(times)]);
  });
}

/** The median of the second half: the engine compiles during the first. */
function warmUs(timesMs: readonly number[]): number {
  return median(timesMs.slice(timesMs.length >> 1)) * 1_000;
}

export function stepDowns(setting: Setting): Group {
  const repeat = setting.scaled(200);
  // One message a millisecond, for longer than the faults take.
  const messages = 2_000 + repeat * (STEP_DOWN_EVERY_MS + 20);
  const fields = {
    origin: { synthetic: { messages, rate: 1_000 } },
    faults: [{ stepDown: 'leader', at: '500ms', every: `${STEP_DOWN_EVERY_MS}ms`, repeat }],
  };
  const figure = { name: 'step-down p99', unit: 'ms', what: `of ${repeat} in one run` } as const;
  const measurement = measure([figure, { ...figure, name: 'election p99' }], async (signal) => {
    const { faults } = (await held(fields, setting, signal)).result.summary;
    return (['firstMessageMs', 'newLeaderMs'] as const).map((time) => {
      const latencies = new Latencies();
      // A step-down without a time counts as the slowest.
      for (const fault of faults) latencies.add(fault[time] ?? Infinity);
      return latencies.percentile(99);
    });
  });
  return { runs: 3, measurements: [measurement] };
}

export function mainJob(): Group {
  const scenario = 'scenarios/main-job.yaml';
  const { messages, rate } = madeOrigin('threads', planOf(scenario, { on: 'threads' }));
  const loadMs = rate === null ? null : (messages * 1_000) / rate;
  const run = ['dist/src/cli/main.js', 'run', '--json'];
  const figures = [
    { name: 'main job', unit: 'ms', what: 'from the start of the process to its exit' },
    { name: 'main job, load', unit: 'ms', what: 'its messages at their fixed rate' },
    { name: 'one message', unit: 'ms', what: 'the same command, with one message and no fault' },
  ] as const;
  const measurement = measure(figures, async (signal) => {
    const processMs = async (file: string): Promise<number> => {
      const beganMs = performance.now();
      await promisify(execFile)(process.execPath, [...run, file], { signal });
      return performance.now() - beganMs;
    };
    return [await processMs(scenario), loadMs, await processMs('bench/one-message.yaml')];
  });
  return { runs: 5, measurements: [measurement] };
}
