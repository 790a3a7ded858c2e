/** The end of a run: judges origins before their mirrors, and reads each stream until it is decided. */
import { numberOf } from '../base/json.js';
import { hasSources } from './config.js';
import { Recovery } from './recovery.js';
import type { JudgeOptions } from './stream-copies.js';
import { SERIES_READING, StreamJudge } from './stream-judge.js';
import { symptomOf, type StreamResult } from './stream-result.js';
import type { TestedStream } from './stream.js';

/** A short `max_age` may empty a stream before it is read. It then gets new messages. */
const READINGS_MAX = 4;

/** Errors: interrupted. */
export async function judgeStreams(
  streams: readonly TestedStream[],
  options: JudgeOptions,
): Promise<StreamResult[]> {
  const families = streams
    .filter(({ origin }) => origin === null)
    .map((origin) => {
      const mirrors = streams.filter(
        (stream) => stream.origin === origin && !hasSources(stream.config),
      );
      return judgeFamily(origin, mirrors, options);
    });
  const results = (await Promise.all(families)).flat();
  const aggregates = streams
    .filter(({ config }) => hasSources(config))
    .map(async (stream) => {
      const judge = new StreamJudge(stream, options);
      const failed = results.find(
        ({ name, verdict }) =>
          verdict !== 'held' && stream.origins.some((each) => each.name === name),
      );
      if (failed !== undefined) return judge.unjudged(failed.name);
      await judge.lift(1);
      return (await judge.judge(await judge.examine(null))).result;
    });
  return [...results, ...(await Promise.all(aggregates))];
}

/** A stream passes once it was read in full after the series. What else a reading finds is final. */
async function judgeFamily(
  origin: TestedStream,
  mirrors: readonly TestedStream[],
  options: JudgeOptions,
): Promise<StreamResult[]> {
  const results = new Map<TestedStream, StreamResult>();
  let open = [origin, ...mirrors];
  for (let reading = 1; open.length > 0 && reading <= READINGS_MAX; reading++) {
    const streams = [...new Set([origin, ...open])];
    const own = await judgeOnce(origin, streams.slice(1), reading, options);
    const isOpen = (stream: TestedStream): boolean => {
      const result = own[streams.indexOf(stream)]!;
      return (result.verdict === 'held' && reading < SERIES_READING) || hasExpired(stream, result);
    };
    for (const [at, stream] of streams.entries())
      if (open.includes(stream) || !isOpen(stream)) results.set(stream, own[at]!);
    open = open.filter(isOpen);
    if (own[0]!.verdict !== 'held' && !isOpen(origin)) break;
  }
  return await Promise.all([...results].map(([stream, result]) => atRest(stream, result, options)));
}

/** The last check empties a stream, so it follows those of its mirrors. */
async function atRest(
  stream: TestedStream,
  result: StreamResult,
  options: JudgeOptions,
): Promise<StreamResult> {
  const obstacle = result.verdict === 'held' ? await new Recovery(stream, options).expire() : null;
  if (obstacle === null) return result;
  const found = symptomOf(obstacle);
  const { verdict, symptom, text } = found;
  return { ...result, verdict, symptom, symptoms: [found], reasons: [text] };
}

function hasExpired(stream: TestedStream, { symptom, servers, matched }: StreamResult): boolean {
  const isShortLived = [stream, stream.origin].some(
    (each) => numberOf(each?.config['max_age']) > 0,
  );
  return isShortLived && symptom === null && servers.length > 0 && matched === 0;
}

async function judgeOnce(
  stream: TestedStream,
  mirrorStreams: readonly TestedStream[],
  nth: number,
  options: JudgeOptions,
): Promise<StreamResult[]> {
  const origin = new StreamJudge(stream, options);
  const mirrors = mirrorStreams.map((mirror) => new StreamJudge(mirror, options));
  // The last messages have to arrive after no limit refuses them.
  await Promise.all([origin, ...mirrors].map((judge) => judge.lift(nth)));
  await origin.publish(nth);
  const reading = await origin.examine(null);
  const { result, isSound } = await origin.judge(reading);
  if (!isSound) return [result, ...mirrors.map((mirror) => mirror.unjudged(stream.name))];
  // A consumer may get new messages, which a mirror that is being read would lack.
  const readings = await Promise.all(mirrors.map((mirror) => mirror.examine(reading.check)));
  const judged = await Promise.all(mirrors.map((mirror, at) => mirror.judge(readings[at]!)));
  return [result, ...judged.map((each) => each.result)];
}
