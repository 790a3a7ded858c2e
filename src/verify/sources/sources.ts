/**
 * Compares a stream that has `sources` with each of them. The messages taken from one source form a
 * copy of it, with the source's own sequences. Messages that the gathering stream dropped by a
 * limit or as duplicates leave no trace there. So a missing message that one of these may explain
 * is unknown, not missing.
 */
import { ruleError } from '../../base/errors.js';
import { JetStreamAccess } from '../../nats/jetstream/access.js';
import { passes, refuseIfEnded } from '../../io/waits.js';
import {
  backlogReport,
  isLimited,
  isSettled,
  sampleBacklog,
  samplesApartMs,
  seemsStopped,
  UNKNOWN_BACKLOG,
  type BacklogSample,
} from '../backlog.js';
import { MirrorComparison } from '../comparison.js';
import { reportOf } from '../conclude.js';
import { withConsumerRules } from '../feeding-consumer.js';
import { Gathering } from './gathering.js';
import { nextStepOfSource } from '../next-step.js';
import { readAll, type Walk } from '../reading.js';
import { headerOf } from '../record-compare.js';
import type { VerifyRequest, VerifyTools } from '../request.js';
import { loadReport, type BacklogReport, type VerifyReport } from '../result.js';
import { serversSay } from '../server-notes.js';
import {
  accessTo,
  described,
  factsUnlessAbsent,
  openElsewhere,
  type Facts,
  type Side,
} from '../resolve-streams.js';
import { sourcesOf, type Source } from './source-config.js';
import { asCopy, asSource } from './sourced-messages.js';
import type { StreamFacts } from '../stream-facts.js';

const NS_PER_MS = 1_000_000n;
const LOOK_EVERY_MS = 1_000;

/**
 * Returns one report for each source. Errors: usage, in one line; timeout, originRefused;
 * interrupted.
 */
export async function verifySources(
  request: VerifyRequest,
  tools: VerifyTools,
): Promise<VerifyReport[]> {
  await using access = await JetStreamAccess.open(request.settings, tools.signal);
  const gathering = await gatheringOf(access, request);
  await using elsewhere = await openElsewhere(request, tools.signal);
  await gathering.follow();
  const reports: VerifyReport[] = [];
  for (const source of gathering.sources) {
    const origin = originSide(gathering.side, source, elsewhere);
    const verification = new SourceVerification(gathering, source, origin, request, tools);
    reports.push(await verification.run());
  }
  return reports;
}

/** Returns the lines of a dry run. It requests descriptions and nothing else. Errors: usage. */
export async function dryRunSources(request: VerifyRequest): Promise<string[]> {
  await using own = await JetStreamAccess.open(request.settings);
  const { side, sources, facts } = await gatheringOf(own, request);
  await using elsewhere = await openElsewhere(request, undefined);
  const lines: string[] = [];
  let bytes = (1 + sources.length) * facts.state.bytes;
  for (const source of sources) {
    const { access, stream } = originSide(side, source, elsewhere);
    bytes += (await factsUnlessAbsent({ access, stream })).state.bytes;
    lines.push(
      `2 x ${access.settings.apiPrefix}.CONSUMER.CREATE.${stream} and its deletion, to read it ` +
        'and to see what is pending',
    );
  }
  const rate = request.bytesPerSecond;
  const time = rate === null ? '' : `, ${Math.ceil(bytes / rate)} s at most at that rate`;
  const reads = `${1 + sources.length} x ${side.access.settings.apiPrefix}.CONSUMER.CREATE`;
  return [
    `${reads}.${side.stream} and its deletion, to read it`,
    ...lines,
    `about ${bytes} bytes to be read${time}; twice where something differs`,
  ];
}

async function gatheringOf(access: JetStreamAccess, request: VerifyRequest): Promise<Gathering> {
  const { stream, origin, originSettings, bytesPerSecond } = request;
  const facts = await described(access.api, stream);
  const sources = sourcesOf(facts, origin);
  if (originSettings !== null && sources.length > 1) {
    const text = `${stream} has ${sources.length} sources: name the one there with --origin`;
    throw ruleError('--origin-context', text);
  }
  return new Gathering({ access, stream }, facts, sources, bytesPerSecond);
}

function originSide({ access }: Side, { mirror }: Source, elsewhere: JetStreamAccess | null): Side {
  return { access: elsewhere ?? accessTo(mirror, access), stream: mirror.name };
}

/** Verifies one source. */
class SourceVerification {
  readonly #gathering: Gathering;
  readonly #source: Source;
  readonly #origin: Side;
  readonly #request: VerifyRequest;
  readonly #tools: VerifyTools;
  readonly #load = { messages: 0, bytes: 0 };

  constructor(
    gathering: Gathering,
    source: Source,
    origin: Side,
    request: VerifyRequest,
    tools: VerifyTools,
  ) {
    this.#gathering = gathering;
    this.#source = source;
    this.#origin = origin;
    this.#request = request;
    this.#tools = tools;
  }

  async run(): Promise<VerifyReport> {
    refuseIfEnded(this.#tools.signal);
    let facts = await this.#facts();
    let comparison = await this.#compared(facts);
    if (comparison.differences.total > 0) {
      // If a leader changed during the reading, messages may have seemed missing. Read once more.
      await this.#gathering.follow();
      facts = await this.#facts();
      comparison = await this.#compared(facts);
    }
    const { last } = this.#source.lives;
    const notes = await this.#notes(facts);
    let backlog = facts.origin.exists ? await this.#backlog(facts) : UNKNOWN_BACKLOG;
    if (seemsStopped(backlog, this.#gathering.facts)) {
      const end = Math.max(last + 1, facts.origin.state.last_seq);
      comparison.explained.tally('unknown', last + 1, end, backlog.messages ?? 1);
      backlog = UNKNOWN_BACKLOG;
    }
    const report = reportOf({
      start: facts,
      end: facts,
      comparison,
      ended: null,
      objects: [],
      backlog,
      notes,
      reading: {
        depth: 'full',
        from: 1,
        to: last,
        reached: last,
        sample: null,
        resumedAt: null,
        servers: [[], []],
      },
      load: loadReport(this.#load, this.#gathering.side.access.api.calls),
    });
    const { externalApi } = this.#source.mirror;
    const origin = externalApi === null ? report.origin : { ...report.origin, api: externalApi };
    return { ...report, gathers: true, next: nextStepOfSource(report), origin };
  }

  /**
   * Describes the part of the gathering stream that was read as if it were a mirror of this source.
   */
  async #facts(): Promise<Facts> {
    const { access, stream } = this.#origin;
    const { lives, mirror: source } = this.#source;
    const { facts } = this.#gathering;
    const { first: first_seq, last: last_seq, count: messages } = lives;
    const num_deleted = messages === 0 ? 0 : last_seq - first_seq + 1 - messages;
    const state = { ...facts.state, first_seq, last_seq, messages, num_deleted };
    const mirror = await withConsumerRules(access.api, { ...facts, mirror: source, state });
    return { origin: await factsUnlessAbsent({ access, stream }), mirror };
  }

  async #compared(facts: Facts): Promise<MirrorComparison> {
    const { lives, isWanted } = this.#source;
    const comparison = comparisonOf(facts, this.#tools);
    if (!facts.origin.exists || lives.count === 0) return comparison;
    const { side, facts: gathering } = this.#gathering;
    const { bytesPerSecond } = this.#request;
    const sides = { origin: this.#origin, mirror: side };
    const pause = (): boolean => this.#tools.signal.aborted;
    const walk: Walk = {
      origin: { first: 1, last: lives.last },
      mirror: { first: lives.from, last: gathering.state.last_seq },
      subjects: comparison.selection.subjects,
      present: (origin, copy) => [asSource(origin), asCopy(copy, isWanted)],
    };
    await readAll({ sides, facts, bytesPerSecond, load: this.#load, pause }, walk, comparison);
    refuseIfEnded(this.#tools.signal);
    comparison.settle();
    return comparison;
  }

  /**
   * Gives messages on their way time to arrive, so that a busy stream is not reported as lagging.
   */
  async #backlog(facts: Facts): Promise<BacklogReport> {
    const first = await this.#sample(facts);
    const { access } = this.#gathering.side;
    const untilMs = first.atMs + samplesApartMs(access.serverVersion);
    let second: BacklogSample | null = null;
    while (!isSettled(second ?? first, facts.mirror)) {
      if (second !== null && second.mirrorLast >= first.originLast) break;
      if (performance.now() > untilMs) break;
      if (second !== null) await passes(LOOK_EVERY_MS, this.#tools.signal);
      refuseIfEnded(this.#tools.signal);
      await this.#gathering.follow();
      second = await this.#sample(await this.#facts());
    }
    return backlogReport(first, second, facts.mirror);
  }

  #sample({ origin, mirror }: Facts): Promise<BacklogSample> {
    return sampleBacklog(this.#origin.access.api, origin, mirror);
  }

  async #notes({ origin }: Facts): Promise<string[]> {
    const { sysSettings } = this.#request;
    const { side, facts: gathering } = this.#gathering;
    const sides = { origin: this.#origin, mirror: side };
    const ofServers =
      sysSettings === null
        ? []
        : await serversSay(sysSettings, sides, { origin, mirror: gathering });
    const { name } = gathering;
    const { before } = this.#source.lives;
    const earlier = `${before} more of an earlier ${origin.name}: it was deleted and made again`;
    return [
      ...(addsUp(gathering) ? [`${name} adds up counters: values are not compared`] : []),
      ...(before === 0 ? [] : [`${name} holds ${earlier}`]),
      ...ofServers,
    ];
  }
}

/**
 * The copy has arrival times, and the limits apply to all sources together. So the limits are left
 * out here, and a missing message is unknown if any limit is set.
 */
function comparisonOf({ origin, mirror }: Facts, { hasher, clock }: VerifyTools): MirrorComparison {
  const open = { maxMessages: 0, maxBytes: 0, maxPerSubject: 0, maxAgeMs: 0, allowsTtl: false };
  const retention = isLimited(mirror) ? 'limited' : mirror.retention;
  const comparison: MirrorComparison = new MirrorComparison({
    origin,
    mirror: { ...mirror, ...open, retention },
    hasher,
    isWhole: true,
    now: () => BigInt(clock()) * NS_PER_MS,
    ownParts: addsUp(mirror) ? ['time', 'headers', 'payload'] : ['time'],
    onMissing: ({ seq, headers }) => {
      // An earlier message with the same id may have come from another source. This one was then
      // dropped as a duplicate. Otherwise it was lost.
      if (headerOf(headers, 'Nats-Msg-Id') !== null) comparison.excuse(seq, 'unknown');
    },
  });
  return comparison;
}

/**
 * Whether the stream stores the sum of its sources' counters in place of their values (from 2.12
 * on).
 */
function addsUp({ config }: StreamFacts): boolean {
  return config['allow_msg_counter'] === true;
}
