/** Messages a second, and the time of gaps, each beside bare threads that move the same bytes. */
import {
  BATCH_COUNT_MAX,
  ORIGIN_FRAME_MESSAGES_MAX,
  ORIGIN_WINDOW_MESSAGES,
} from '../src/base/limits.js';
import { grouped } from '../src/base/text.js';
import { mirroredInMs } from '../src/bench/measured-run.js';
import { perSecond } from '../src/bench/statistics.js';
import type { FigureSpec, Measurement } from '../src/bench/types.js';
import type { SkipEncoding } from '../src/core/mirror/types.js';
import { SKIP_BYTES } from '../src/core/stream/layout.js';
import { held, measure, type Group, type Setting } from './measure.js';
import { Scratch } from './scratch.js';
import { PAYLOAD_BYTES, RECORD_BYTES } from './trio/feed.js';
import { playTrio, type TrioWork } from './trio/trio.js';

const BARE = {
  threads: 'bare',
  delivery: ORIGIN_FRAME_MESSAGES_MAX,
  window: ORIGIN_WINDOW_MESSAGES,
  isSynced: false,
} as const;

export function inMemory(setting: Setting): Group {
  const messages = setting.scaled(4e6);
  const ours = clusterRate('in memory', { messages, isSynced: false }, setting);
  return { runs: 5, measurements: [ours, trioRate('in memory, bare', { ...BARE, messages })] };
}

export function onDisk(setting: Setting): Group {
  const work = { messages: setting.scaled(2e6), isSynced: true };
  const bare = trioRate('on disk, bare', { ...BARE, ...work });
  const mimic = trioRate('on disk, mimic', { ...BARE, ...work, mimics: true });
  return { runs: 3, measurements: [clusterRate('on disk', work, setting), bare, mimic] };
}

export function inTens({ scaled }: Setting): Group {
  const work = { ...BARE, messages: scaled(2e6), delivery: 10 };
  const ours = trioRate('in tens', { ...work, threads: 'replica' });
  return { runs: 5, measurements: [ours, trioRate('in tens, bare', work)] };
}

export function gaps(setting: Setting): Group {
  const gap = (name: string, skip: SkipEncoding, count: number): Measurement => {
    const synthetic = { messages: 2, gaps: count === 0 ? [] : [{ after: 1, count }] };
    const what = `${grouped(count)} sequences between two messages`;
    return measure([{ name, unit: 'ms', what }], async (signal) => [
      mirroredInMs(await held({ mirror: { skip }, origin: { synthetic } }, setting, signal)),
    ]);
  };
  const count = setting.scaled(1e6);
  const asRecords = (skips: number): number => Math.ceil((skips * SKIP_BYTES) / RECORD_BYTES);
  const work = { ...BARE, messages: asRecords(count), delivery: asRecords(BATCH_COUNT_MAX) };
  const what = 'as many bytes, cloned for each follower';
  const measurements = [
    gap('entries', 'entries', count),
    measure([{ name: 'entries, bare', unit: 'ms', what }], async (signal) => [
      (await playTrio({ ...work, clones: true }, signal)).allMs,
    ]),
    gap('range', 'range', 1e6),
    gap('large range', 'range', 1e12),
    gap('no gap', 'range', 0),
    warmRange('warm range', 1e6, setting),
    warmRange('warm large range', 1e12, setting),
  ];
  return { runs: 9, measurements };
}

/** In a cluster at work: from when the message after the gap appears until every replica has it. */
function warmRange(name: string, count: number, setting: Setting): Measurement {
  const [after, rate] = [setting.scaled(100), 100];
  const synthetic = { messages: after + 1, rate, gaps: [{ after, count }] };
  const what = `${grouped(count)} sequences after ${after} messages`;
  return measure([{ name, unit: 'ms', what }], async (signal) => {
    const run = await held({ mirror: { skip: 'range' }, origin: { synthetic } }, setting, signal);
    const allMs = mirroredInMs(run, after + 1);
    return [allMs === null ? null : allMs - (after * 1_000) / rate];
  });
}

/** A whole run, with every message compared at its end. */
export function clusterRate(
  name: string,
  { messages, isSynced }: Pick<TrioWork, 'messages' | 'isSynced'>,
  setting: Setting,
): Measurement {
  const origin = { synthetic: { messages, size: PAYLOAD_BYTES } };
  return measure([rateOf(name, messages)], async (signal) => {
    using scratch = isSynced ? new Scratch() : null;
    const run = await held({ origin }, setting, signal, scratch?.path);
    return [perSecond(messages, mirroredInMs(run))];
  });
}

function trioRate(name: string, work: TrioWork): Measurement {
  return measure([rateOf(name, work.messages)], async (signal) => [
    perSecond(work.messages, (await playTrio(work, signal)).allMs),
  ]);
}

function rateOf(name: string, messages: number): FigureSpec {
  return { name, unit: 'msgs/s', what: `${grouped(messages)} messages of ${PAYLOAD_BYTES} bytes` };
}
