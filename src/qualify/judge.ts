/** The end of a run: judges origins before their mirrors, and reads each stream until it is decided. */
import { numberOf } from '../base/json.js';
import { hasSources } from './config.js';
import { removesMessages } from './limits.js';
import { checkNewest } from './newest.js';
import { readCopy } from './reading.js';
import { Replicas } from './replicas.js';
import type { JudgeOptions } from './stream-copies.js';
import { SERIES_READING, StreamJudge, type Judgement } from './stream-judge.js';
import {
  mergedReasons,
  symptomOf,
  symptomsOf,
  type Reason,
  type StreamResult,
} from './stream-result.js';
import type { TestedStream } from './stream.js';

/** A short `max_age` may empty a stream before it is read. It then gets new messages. */
const READINGS_MAX = 4;

interface Family {
  /** An origin, and then its mirrors. */
  readonly members: readonly TestedStream[];
  /** Of their first reading. */
  readonly first: Promise<Judgement[]>;
}

/**
 * Errors: interrupted.
 *
 * @param untilAnswering  waits for the reports of all servers, on which the last look rests
 */
export async function judgeStreams(
  streams: readonly TestedStream[],
  options: JudgeOptions,
  untilAnswering: () => Promise<void>,
): Promise<StreamResult[]> {
  const aggregates = streams.filter(({ config }) => hasSources(config));
  const families = streams
    .filter(({ origin }) => origin === null)
    .map((origin) => {
      const mirrors = streams.filter((each) => each.origin === origin && !hasSources(each.config));
      const members = [origin, ...mirrors];
      return {
        members,
        first: judgeOnce(
          members.map((each) => new StreamJudge(each, options)),
          1,
        ),
      };
    });
  const feeds = ({ members }: Family, { origins }: TestedStream): boolean =>
    origins.some((each) => members.includes(each));
  // The series of its sources would push evidence out of a stream with limits, so it is also read before.
  const early = new Map(
    aggregates
      .filter((stream) => stream.periods(0).some(removesMessages))
      .map((stream) => {
        const firsts = families.filter((each) => feeds(each, stream)).map(({ first }) => first);
        return [
          stream,
          Promise.all(firsts).then((all) => judgeAggregate(stream, all.flat(), options)),
        ];
      }),
  );
  const judging = families.map(async (family) => {
    await Promise.all(
      [...early].flatMap(([stream, read]) => (feeds(family, stream) ? [read] : [])),
    );
    return await judgeFamily(family, options);
  });
  const judgements = (await Promise.all(judging)).flat();
  const judged = await Promise.all(
    aggregates.map(async (each) =>
      judgeAggregate(each, judgements, options, await early.get(each)),
    ),
  );
  const withNewest = await judgeNewest([...judgements, ...judged], streams, options);
  // The waits for the newest messages publish to sources that several of them may share.
  const rested = await Promise.all(
    aggregates.map((each, at) => atRest(each, withNewest(judged[at]!), options)),
  );
  await untilAnswering();
  const results = [...judgements.map(withNewest), ...rested].map(
    async (each) => (goesOn(each) ? withReasons(each, await each.lastLook()) : each).result,
  );
  return await Promise.all(results);
}

/**
 * A stream passes once it was read in full after the series. One with a symptom gets that reading
 * too, because one symptom must not hide another.
 */
async function judgeFamily(
  { members, first }: Family,
  options: JudgeOptions,
): Promise<Judgement[]> {
  const origin = members[0]!;
  const judgements = new Map<TestedStream, Judgement>();
  const judgeOf = (stream: TestedStream): StreamJudge =>
    new StreamJudge(stream, options, judgements.get(stream)?.reasons);
  let open = members;
  for (let reading = 1; open.length > 0 && reading <= READINGS_MAX; reading++) {
    const streams = [...new Set([origin, ...open])];
    const own = await (reading === 1 ? first : judgeOnce(streams.map(judgeOf), reading));
    const isOpen = (stream: TestedStream): boolean => {
      const judgement = own[streams.indexOf(stream)]!;
      return (
        (goesOn(judgement) && reading < SERIES_READING) || hasExpired(stream, judgement.result)
      );
    };
    for (const [at, stream] of streams.entries())
      if (open.includes(stream) || !isOpen(stream)) judgements.set(stream, own[at]!);
    open = open.filter(isOpen);
    if (!goesOn(own[0]!) && !isOpen(origin)) break;
  }
  return await Promise.all(
    [...judgements].map(([stream, judgement]) => atRest(stream, judgement, options)),
  );
}

/** @param others  include those of its sources */
async function judgeAggregate(
  stream: TestedStream,
  others: readonly Judgement[],
  options: JudgeOptions,
  earlier?: Judgement,
): Promise<Judgement> {
  if (earlier?.works === false && earlier.result.symptom !== null) return earlier;
  const judge = new StreamJudge(stream, options, earlier?.reasons);
  const failed = others.find(
    ({ result, isSound }) => !isSound && stream.origins.some(({ name }) => name === result.name),
  );
  if (failed !== undefined) return judge.unjudged(failed.result.name);
  await judge.inspect(1);
  await judge.lift();
  return await judge.judge(await judge.examine(null));
}

/**
 * A copy that has passed so far also has to get a message that no other follows. Returns a function that adds
 * the outcome to a judgement.
 */
async function judgeNewest(
  judgements: readonly Judgement[],
  streams: readonly TestedStream[],
  options: JudgeOptions,
): Promise<(judgement: Judgement) => Judgement> {
  const streamOf = ({ result }: Judgement): TestedStream =>
    streams.find(({ name }) => name === result.name)!;
  const held = judgements.filter(({ result }) => result.verdict === 'held');
  const found = await checkNewest(held.map(streamOf), {
    ...options,
    read: (copy, server, range) => readCopy(options.access, copy, server, range),
  });
  return (judgement) => {
    const obstacle = found.get(streamOf(judgement));
    return withReasons(judgement, obstacle === undefined ? [] : [symptomOf(obstacle)]);
  };
}

function goesOn({ works, result }: Judgement): boolean {
  return works && (result.verdict === 'held' || result.symptom !== null);
}

/** The last check empties a stream, so it follows those of its mirrors. */
async function atRest(
  stream: TestedStream,
  judgement: Judgement,
  options: JudgeOptions,
): Promise<Judgement> {
  if (!goesOn(judgement)) return judgement;
  const replicas = new Replicas(stream, options);
  const obstacle = (await replicas.expire()) ?? (await replicas.showEmptiness());
  return withReasons(judgement, obstacle === null ? [] : [symptomOf(obstacle)]);
}

function withReasons(judgement: Judgement, added: readonly Reason[]): Judgement {
  if (added.length === 0) return judgement;
  const symptoms = mergedReasons(judgement.reasons, added).filter(({ symptom }) => symptom);
  const doubts = [...judgement.reasons, ...added].filter(({ symptom }) => symptom === null);
  const reasons = [...symptoms, ...doubts];
  const { verdict, symptom } = reasons.find((each) => each.verdict === 'violated') ?? reasons[0]!;
  const result = {
    ...judgement.result,
    verdict,
    symptom,
    symptoms: symptomsOf(reasons),
    reasons: reasons.map(({ text }) => text),
    doubts: doubts.map(({ text }) => text),
  };
  return { ...judgement, reasons, result };
}

function hasExpired(stream: TestedStream, { symptom, servers, matched }: StreamResult): boolean {
  const isShortLived = [stream, stream.origin].some(
    (each) => numberOf(each?.config['max_age']) > 0,
  );
  return isShortLived && symptom === null && servers.length > 0 && matched === 0;
}

/** @param judges  those of an origin and of its mirrors */
async function judgeOnce(judges: readonly StreamJudge[], nth: number): Promise<Judgement[]> {
  const [origin, mirrors] = [judges[0]!, judges.slice(1)];
  // A new message of the origin can repair its mirrors.
  await Promise.all(judges.map((judge) => judge.inspect(nth)));
  // The last messages have to arrive after no limit refuses them.
  await Promise.all(judges.map((judge) => judge.lift()));
  await origin.publish(nth, mirrors);
  const reading = await origin.examine(null);
  const own = await origin.judge(reading);
  if (!own.isSound) return [own, ...mirrors.map((mirror) => mirror.unjudged(origin.stream.name))];
  // A consumer may get new messages, which a mirror that is being read would lack.
  const readings = await Promise.all(mirrors.map((mirror) => mirror.examine(reading.check)));
  const judged = await Promise.all(mirrors.map((mirror, at) => mirror.judge(readings[at]!)));
  return [own, ...judged];
}
