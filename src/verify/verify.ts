/**
 * Verifies a mirror: takes the facts and a sample of the backlog, reads to the requested depth,
 * reads every difference again, and takes a second sample of the backlog. It publishes only
 * requests and replies for flow control, and changes only its own consumers.
 */
import { pushAll, sumOf } from '../base/collections.js';
import { API_ERROR } from '../nats/assumptions.js';
import { setTimeout as sleep } from 'node:timers/promises';
import { LockstepError, toErrorData } from '../base/errors.js';
import { createPrng } from '../base/prng.js';
import { counted } from '../base/text.js';
import { apiErrorOf } from '../nats/jetstream/requests.js';
import type { SeqRange } from '../core/stream/types.js';
import { intersect, setOf, span, subtract, type Ranges } from '../core/stream/ranges.js';
import {
  backlogReport,
  isSettled,
  sampleBacklog,
  stallAfterMs,
  UNKNOWN_BACKLOG,
  type BacklogSample,
} from './backlog.js';
import { borderOf, MirrorComparison } from './comparison.js';
import { reportOf } from './conclude.js';
import { objectsOf, SEQUENCES_MAX } from './objects.js';
import {
  isReadElsewhere,
  readAll,
  readSome,
  undeliveredCount,
  type ReadFrom,
  type ReadingTools,
} from './reading.js';
import { recheck } from './recheck.js';
import { isBeyondOrigin } from './config-notes.js';
import type { VerifyOutcome, VerifyRequest, VerifyTools } from './request.js';
import { loadReport, type ObjectFinding } from './result.js';
import { checkToken, restore, resumeToken, type ResumeToken } from './resume.js';
import type { Sample } from './sampling.js';
import { scopeOf } from './scope.js';
import { fetchServerNotes } from './server-notes.js';
import {
  changeBetween,
  openSides,
  readFacts,
  type Facts,
  type Reads,
  type Sides,
} from './resolve-streams.js';

const POLL_MS = 1_000;
const NS_PER_MS = 1_000_000n;

/** Errors: usage, in one line, if there is nothing to compare; timeout at the start. */
export async function verifyMirror(
  request: VerifyRequest,
  tools: VerifyTools,
): Promise<VerifyOutcome> {
  const { sides, facts } = await openSides(request, tools.signal);
  await using _ = sides;
  const { sysSettings } = request;
  const notes = sysSettings === null ? [] : await fetchServerNotes(sysSettings, sides, facts);
  const verification = new Verification(request, tools, sides, facts, notes);
  return await verification.run();
}

class Verification {
  readonly #request: VerifyRequest;
  readonly #tools: VerifyTools;
  readonly #sides: Sides;
  readonly #start: Facts;
  readonly #scope: SeqRange;
  readonly #load = { messages: 0, bytes: 0 };
  /** The servers' clock minus ours, in nanoseconds. */
  readonly #skew: bigint;
  #comparison: MirrorComparison;
  #sample: Sample | null = null;
  #servers: ReadFrom = [[], []];
  readonly #notes: string[];
  /** Whether the whole requested range was read. */
  #isRead = false;
  /** Why the reading ended early; null: it did not. */
  #ended: string | null = null;
  /** Whether the reading ended because a stream no longer exists. */
  #isLost = false;

  constructor(
    request: VerifyRequest,
    tools: VerifyTools,
    sides: Sides,
    facts: Facts,
    notes: readonly string[],
  ) {
    this.#request = request;
    this.#notes = [...notes];
    this.#tools = tools;
    this.#sides = sides;
    this.#start = facts;
    this.#scope = scopeOf(request, facts);
    const ours = BigInt(tools.clock()) * NS_PER_MS;
    this.#skew = (facts.mirror.now ?? ours) - ours;
    this.#comparison = this.#newComparison(facts, request.depth === 'full');
  }

  async run(): Promise<VerifyOutcome> {
    await this.#resume();
    const backlog = await this.#backlog(this.#start);
    await this.#read();
    const facts = (await this.#again()) ?? (await this.#atLast());
    const second = this.#ended === null ? await this.#secondSample(backlog, facts) : null;
    const objects = this.#ended === null ? await this.#objects(facts) : [];
    const { depth } = this.#request;
    const { first: from, last: to } = this.#scope;
    const resumedAt = this.#request.resume?.next ?? null;
    const apis = new Set([this.#sides.origin.access.api, this.#sides.mirror.access.api]);
    const requests = sumOf([...apis], ({ calls }) => calls);
    const report = reportOf({
      start: this.#start,
      end: facts,
      comparison: this.#comparison,
      objects,
      reading: {
        depth,
        from,
        to,
        sample: this.#sample,
        resumedAt,
        servers: this.#servers,
        reached: this.#isRead ? to : Math.min(to, Math.max(from, this.#comparison.next) - 1),
      },
      backlog: backlog === null ? UNKNOWN_BACKLOG : backlogReport(backlog, second, facts.mirror),
      ended: this.#ended,
      notes: this.#notes,
      load: loadReport(this.#load, requests),
    });
    return { report, token: this.#token() };
  }

  async #resume(): Promise<void> {
    const { resume } = this.#request;
    if (resume === null || !this.#start.origin.exists) return;
    const { access, stream } = this.#sides.origin;
    const { border } = resume;
    const found = border === null ? null : await access.api.messageAt(stream, border.seq);
    const { hasher } = this.#tools;
    checkToken(resume, this.#start, found === null ? null : borderOf(found, hasher), hasher);
    restore(resume, this.#comparison);
  }

  /** Takes one sample. Without the permission for it, the verification continues. */
  async #backlog({ origin, mirror }: Facts): Promise<BacklogSample | null> {
    if (!origin.exists) return null;
    try {
      return await sampleBacklog(this.#sides.origin.access.api, origin, mirror);
    } catch (error) {
      const { detail, message } = toErrorData(error);
      if (detail?.['forbidden'] === undefined) throw error;
      this.#notes.push(`the backlog is not known: ${message}`);
      return null;
    }
  }

  /** Fills the comparison. An error that ends the reading early is kept as a reason. */
  async #read(): Promise<void> {
    const { depth } = this.#request;
    const tools = this.#readingTools(this.#start);
    try {
      if (depth === 'full') {
        await this.#readAll(tools);
      } else {
        const { ended, sample, notes } = await readSome(tools, depth, this.#comparison);
        this.#sample = sample;
        pushAll(this.#notes, notes);
        this.#isRead = ended === 'ended';
      }
      if (!this.#isRead) this.#ended = 'it was interrupted';
    } catch (error) {
      this.#ended = endingOf(error);
      this.#isLost = apiErrorOf(error) === API_ERROR.streamNotFound;
    }
  }

  async #readAll(tools: ReadingTools): Promise<void> {
    const walk = { origin: tools.scope, subjects: this.#comparison.selection.subjects };
    const { ended, servers } = await readAll(tools, walk, this.#comparison);
    this.#servers = servers;
    this.#isRead = ended === 'ended';
  }

  #reads(facts: Facts): Reads {
    const { bytesPerSecond } = this.#request;
    const pause = (): boolean => this.#tools.signal.aborted;
    return { sides: this.#sides, facts, load: this.#load, bytesPerSecond, pause };
  }

  #readingTools(facts: Facts): ReadingTools {
    const { resume } = this.#request;
    const { signal, progress, seed } = this.#tools;
    const { first: from, last: to } = this.#scope;
    return {
      ...this.#reads(facts),
      scope: { first: resume === null ? from : Math.max(from, resume.next), last: to },
      prng: createPrng(seed),
      pause: () => {
        const { next, differences } = this.#comparison;
        progress({ next, from, to, ...this.#load, differences: differences.total });
        return signal.aborted;
      },
    };
  }

  /** Reads the differences again and returns the final facts of both streams; null: no answer. */
  async #again(): Promise<Facts | null> {
    if (this.#ended !== null) return null;
    try {
      this.#comparison.settle();
      const facts = await readFacts(this.#sides);
      this.#ended = changeBetween(this.#start, facts);
      if (this.#ended === null) await this.#readUndelivered(facts);
      if (this.#ended === null) await this.#recheck(facts);
      if (this.#ended === null) await this.#readSuccessors(facts);
      return facts;
    } catch (error) {
      this.#ended = endingOf(error);
      return null;
    }
  }

  /** After an early end, checks whether the streams still exist. */
  async #atLast(): Promise<Facts> {
    if (!this.#isLost) return this.#start;
    return await readFacts(this.#sides).catch(() => this.#start);
  }

  /**
   * Reads everything again from the leaders if they count more messages than were read. Two
   * replicas may lack the same messages and then look alike in a comparison.
   */
  async #readUndelivered(facts: Facts): Promise<void> {
    if (this.#request.depth !== 'full') return;
    const tools = this.#readingTools(facts);
    const { scope } = tools;
    const count = undeliveredCount(facts, scope, this.#comparison);
    if (count === 0) return;
    this.#comparison = this.#newComparison(this.#start, true);
    if (this.#request.resume !== null) restore(this.#request.resume, this.#comparison);
    await this.#readAll(tools);
    this.#comparison.settle();
    const left = undeliveredCount(facts, scope, this.#comparison);
    if (!this.#isRead) this.#ended = 'it was interrupted';
    else if (left === 0)
      this.#comparison.explained.tally('settled', scope.first, scope.last, count);
    else {
      // The position is unknown, so a resumed run must start over.
      this.#comparison.next = scope.first;
      this.#isRead = false;
      this.#ended = `a leader counts ${counted(left, 'message')} more than it delivers`;
    }
  }

  async #recheck(facts: Facts): Promise<void> {
    const first = this.#comparison;
    const { origin, mirror } = facts;
    // Only the leader decides where the origin ends. Messages above that are `beyond`, not missing.
    const upToEnd = span(1, origin.state.last_seq);
    const found = intersect(first.differences.sequences(), upToEnd);
    if (isBeyondOrigin(facts)) {
      const last = Math.min(mirror.state.last_seq, this.#scope.last);
      first.beyond({ first: Math.max(this.#scope.first, origin.state.last_seq + 1), last });
    }
    const isResumed = this.#request.resume !== null;
    const leaders = isResumed ? [null] : [this.#start.origin.leader, origin.leader];
    const isDoubtful = isReadElsewhere(this.#servers[0], leaders);
    // Messages outside the leader's range are gone from the leader too.
    const bounds = span(origin.state.first_seq, origin.state.last_seq);
    const doubtful = isDoubtful ? intersect(first.explained.ranges('kept'), bounds) : [];
    if (found.length === 0 && doubtful.length === 0) return;
    const second = await this.#onLeaders(facts, setOf([...found, ...doubtful]).ranges());
    if (this.#ended === null) this.#comparison = first.confirmedBy(second, doubtful);
  }

  /**
   * Samples the current leaders if others led during the full reading. So `--depth full` never
   * detects less than the shallower depths.
   */
  async #readSuccessors(facts: Facts): Promise<void> {
    const [ofOrigin, ofMirror] = this.#servers;
    const isElsewhere =
      isReadElsewhere(ofOrigin, [facts.origin.leader]) ||
      isReadElsewhere(ofMirror, [facts.mirror.leader]);
    if (this.#request.depth !== 'full' || !isElsewhere) return;
    const spots = this.#newComparison(facts, false);
    const { ended } = await readSome(this.#readingTools(facts), 'state', spots);
    if (ended === 'paused') this.#ended = 'it was interrupted';
    spots.settle();
    const found = subtract(spots.differences.sequences(), this.#comparison.differences.sequences());
    if (this.#ended !== null || found.length === 0) return;
    this.#comparison.add(await this.#onLeaders(facts, found));
  }

  /** Returns the differences that still exist at these sequences. */
  async #onLeaders(facts: Facts, ranges: Ranges): Promise<MirrorComparison> {
    const { hasher, signal } = this.#tools;
    const again = await recheck({ ...this.#reads(facts), hasher, now: () => this.#now() }, ranges);
    if (signal.aborted) this.#ended = 'it was interrupted';
    return again;
  }

  /** Taken once the mirror has passed the origin's end of the first sample, or after `apartMs`. */
  async #secondSample(first: BacklogSample | null, facts: Facts): Promise<BacklogSample | null> {
    if (first === null || isSettled(first, facts.mirror)) return null;
    const apartMs =
      this.#tools.stallAfterMs ?? stallAfterMs(this.#sides.mirror.access.serverVersion);
    try {
      let now = await readFacts(this.#sides);
      while (
        performance.now() - first.atMs < apartMs &&
        now.mirror.state.last_seq < first.originLast
      ) {
        await sleep(POLL_MS, undefined, { signal: this.#tools.signal });
        now = await readFacts(this.#sides);
      }
      this.#ended = changeBetween(facts, now);
      return await sampleBacklog(this.#sides.origin.access.api, now.origin, now.mirror);
    } catch (error) {
      this.#ended = this.#tools.signal.aborted ? 'it was interrupted' : endingOf(error);
      return null;
    }
  }

  /**
   * Groups the differences of an object store by object. If this fails, the result still stands.
   */
  async #objects(facts: Facts): Promise<readonly ObjectFinding[]> {
    try {
      const { objects, hasMore } = await objectsOf(this.#reads(facts), this.#comparison);
      if (hasMore) this.#notes.push(`objects are those of the first ${SEQUENCES_MAX} sequences`);
      return objects;
    } catch (error) {
      this.#notes.push(`objects are not listed: ${toErrorData(error).message}`);
      return [];
    }
  }

  #token(): ResumeToken | null {
    if (this.#ended === null || this.#request.depth !== 'full') return null;
    const { first: from, last: upTo } = this.#scope;
    // Messages that waited for an explanation become differences in the token, so that they are read
    // again at the end of a resumed run.
    this.#comparison.settle();
    return resumeToken(this.#start, { from, upTo }, this.#comparison, this.#tools.hasher);
  }

  #newComparison(facts: Facts, isWhole: boolean): MirrorComparison {
    const { hasher } = this.#tools;
    return new MirrorComparison({ ...facts, hasher, isWhole, now: () => this.#now() });
  }

  #now(): bigint {
    return BigInt(this.#tools.clock()) * NS_PER_MS + this.#skew;
  }
}

/**
 * Only the caller can add a missing permission, so that error is thrown. Other errors end the
 * reading.
 */
function endingOf(error: unknown): string {
  const { code, message, detail } = toErrorData(error);
  if (detail?.['forbidden'] !== undefined) {
    const advice = String(detail['forbidden']).includes('.CONSUMER.')
      ? ': allow it, or use --depth state'
      : '';
    throw new LockstepError('usage', `${message}${advice}`);
  }
  if (code === 'interrupted') return 'it was interrupted';
  if (code !== 'timeout' && code !== 'originRefused') throw error;
  return message;
}
