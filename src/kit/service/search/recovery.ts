/**
 * Watches whether services work again after a fault. Work is a message that arrived after the fault
 * and was finished, so neither a prefetch nor a heartbeat counts. Where nothing is ever finished,
 * as in a watch, the arrival and a publish have to do. For a service that only publishes, its publishes do:
 * the first new message that a stream stores, or else the first publish.
 */
import { getOrInsert, groupBy, maxOf, minOf, setBounded } from '../../../base/collections.js';
import { INPUTS, inputsIn, type Step, type StepKind, type TimedStep } from '../proxy/traffic.js';
import { withoutIds, WORDS_MAX } from './sites.js';
import { tellingOutputs, withoutHeartbeats, type Sign, type Source } from './work-sources.js';

/** A core message that was sent before `ready` may reach the proxy this much later. */
export const GREETING_LAG_MS = 100;
const FINISHES: readonly StepKind[] = ['ack', 'term', 'reply'];
/** For one source. A fault that outlasts these keeps the later half. */
const SIGNS_MAX = 100_000;
/** Subjects with ids that look like words could fill any table. Outputs may take half of it. */
const SOURCES_MAX = 1_000;

export interface Watched {
  /** The instances whose work is one: the result is the same for all of them; null: it is not watched. */
  readonly teamOf: (service: string) => string | null;
  /** Whether this instance could get that very message, and not just a copy of its own. */
  readonly mayTake: (service: string, step: Step) => boolean;
  /** Whether the work of this instance counts for its team. */
  readonly counts: (service: string) => boolean;
  /** Whether no instance that counts listens where this step's request or core message came. */
  readonly isBeside: (step: Step) => boolean;
  /** Tells the consumers of a stream apart, also across their replacement. */
  readonly consumerOf: (step: Step) => string;
  /** The subject without its ids. */
  readonly kindOf: (subject: string) => string;
  readonly isSubscribed: (step: Step) => boolean;
  /** Whether the test has no message left for its source. */
  readonly isUsedUp: (step: Step) => boolean;
  /** Whether the test or the subject itself says so. */
  readonly isHeartbeat: (output: Source) => boolean;
  /** Whether it has come only with the start of its service. */
  readonly isGreeting: (output: Source) => boolean;
}

export class Recovery {
  readonly #watched: Watched;
  readonly #sources = new Map<string, Source>();
  /** By the key of a source: the instances that have finished one of its messages. */
  readonly #finishers = new Map<string, Set<string>>();
  /** The messages that streams have confirmed. */
  readonly #stored = new Map<string, true>();
  #hasBegun = false;
  #endedMs = Infinity;

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  /** When the fault ended; Infinity: it has not. */
  get endedMs(): number {
    return this.#endedMs;
  }

  /** The fault has begun. */
  begin(): void {
    this.#hasBegun = true;
    for (const source of this.#sources.values())
      source.isLive = this.#watched.isSubscribed(source.last);
  }

  end(endedMs: number): void {
    this.#endedMs = endedMs;
    for (const source of this.#sources.values())
      source.isSpent =
        this.#isFinishing(source) &&
        source.arrivals.every(({ fromMs }) => fromMs < endedMs) &&
        this.#watched.isUsedUp(source.last);
  }

  add(step: TimedStep): void {
    const { kind, atMs, handling, isLost } = step;
    const isEnd = isFinish(step);
    if (!isLost && kind === 'publishAck') return this.#addConfirmation(step);
    if (isLost || !(isEnd || kind === 'publish' || INPUTS.includes(kind))) return;
    const source = this.#sourceOf(step);
    if (source === null) return;
    source.varies ||= step.label !== source.last.label;
    source.last = step;
    if (isEnd) getOrInsert(this.#finishers, source.key, () => new Set()).add(source.service);
    else source.count++;
    source.isSpent &&= isEnd;
    if (!this.#hasBegun) return;
    if (!isEnd) this.#keep(source.arrivals, { fromMs: atMs, toMs: atMs });
    else this.#keep(source.finished, { fromMs: handling!.receivedMs, toMs: atMs });
  }

  get mayTake(): Watched['mayTake'] {
    return this.#watched.mayTake;
  }

  /** The streams and subjects that gave work before the end of the fault, but none later. */
  get idleSources(): string[] {
    return [...new Set(this.#idle().map(({ name }) => name))];
  }

  /** The last step of each of those, which also tells the consumers of a stream apart. */
  get idleSteps(): Step[] {
    return this.#idle().map(({ last }) => last);
  }

  /** Those of them that a service without sources publishes. */
  get idleKinds(): string[] {
    return this.#idle().flatMap(({ name, last }) => (last.kind === 'publish' ? name : []));
  }

  /** Those that owe no work, since they had given all that the test has. */
  get spentSources(): string[] {
    return this.#telling().flatMap(({ name, isSpent }) => (isSpent ? name : []));
  }

  /** The sources whose messages nothing finishes, so that only their arrival shows. */
  get unfinishedSources(): string[] {
    const inputs = this.#telling().filter(({ isOutput }) => !isOutput);
    return inputs.filter((each) => !this.#isFinishing(each)).map(({ name }) => name);
  }

  /** When the slowest source that gave work after the fault did so; null: none did. */
  get workedMs(): number | null {
    return latestOf(this.#firstLaterWork().map(({ toMs }) => toMs));
  }

  get recoveryMs(): number | null {
    const { workedMs } = this;
    return workedMs === null ? null : workedMs - this.#endedMs;
  }

  /** The last step of each source that gave work after the fault, but not within this time. */
  slowerThan(ms: number): Step[] {
    return this.#firstLaterWork().flatMap(({ last, toMs }) =>
      toMs > this.#endedMs + ms && toMs < Infinity ? last : [],
    );
  }

  /** Whether it has yet to show work. Until the first ack of a consumer, its mere deliveries do not. */
  awaitsWorkFrom(stream: string): boolean {
    return (
      this.workedMs === null || [...this.idleSources, ...this.unfinishedSources].includes(stream)
    );
  }

  /** How much of the recovery lies within these times, which may overlap. */
  partIn(spans: readonly Sign[]): number {
    const workedMs = this.workedMs ?? -Infinity;
    let [partMs, countedToMs] = [0, this.#endedMs];
    for (const { fromMs, toMs } of spans.toSorted((one, other) => one.fromMs - other.fromMs)) {
      partMs += Math.max(0, Math.min(toMs, workedMs) - Math.max(fromMs, countedToMs));
      countedToMs = Math.max(countedToMs, toMs);
    }
    return partMs;
  }

  /** As `recoveryMs` for one instance, whatever the others did. */
  recoveryMsOf(instance: string): number | null {
    const own = this.#telling().filter(({ service }) => service === instance);
    const workedMs = latestOf(own.map((source) => this.#workedMsOf(source)));
    return workedMs === null ? null : workedMs - this.#endedMs;
  }

  /** The sources of these steps that have given no service a message. */
  unseenAmong(steps: readonly Step[]): string[] {
    const nameOf = ({ stream, subscription, subject }: Step): string =>
      stream ?? this.#watched.kindOf(subscription ?? subject);
    const inputs = [...this.#sources.values()].filter(({ isOutput }) => !isOutput);
    const seen = new Set(inputs.map(({ last }) => nameOf(last)));
    const names = inputsIn(steps).map(nameOf);
    return [...new Set(names)].filter((name) => !seen.has(name));
  }

  /** Those of these kinds that no service has published since the fault. */
  unpublishedAmong(kinds: readonly Source[]): Source[] {
    const outputs = [...this.#sources.values()].filter(({ isOutput }) => isOutput);
    return kinds.filter(
      ({ name }) =>
        !outputs.some((each) => each.name === name && this.#workedMsOf(each) < Infinity),
    );
  }

  /**
   * The kinds that a service would have to publish again after these steps of another trial.
   * Empty if the service gets messages, or if it has more than `WORDS_MAX` kinds, which must then be ids.
   */
  kindsOfPublisher(steps: readonly TimedStep[], readyMs: number): Source[] {
    if (inputsIn(steps).length > 0) return [];
    const other = new Recovery({ ...this.#watched, isGreeting: () => false });
    for (const step of steps) if (step.atMs > readyMs + GREETING_LAG_MS) other.add(step);
    const names = new Set(Array.from(other.#sources.values(), ({ name }) => name));
    return names.size > WORDS_MAX ? [] : other.#telling().filter(({ varies }) => varies);
  }

  /** Whether the consumer of this delivery has given any service a message. */
  hasSeen({ stream, consumer }: Pick<Step, 'stream' | 'consumer'>): boolean {
    return [...this.#sources.values()].some(
      ({ last }) => last.stream === stream && last.consumer === consumer,
    );
  }

  /** Whether one of these instances has done work that began at this time or later. */
  hasWorked(services: readonly string[], sinceMs: number): boolean {
    return this.#telling().some(
      (source) =>
        services.includes(source.service) &&
        !this.#isEcho(source, services) &&
        this.#signsOf(source).some(({ fromMs }) => fromMs >= sinceMs),
    );
  }

  /** The mere arrival of a heartbeat, or of what these instances publish themselves, is no work. */
  #isEcho(source: Source, services: readonly string[]): boolean {
    if (source.isOutput || this.#isFinishing(source)) return false;
    const name = this.#watched.kindOf(source.last.subject);
    const isOwn = (each: Source): boolean =>
      each.isOutput && each.name === name && services.includes(each.service);
    return this.#watched.isHeartbeat(source) || [...this.#sources.values()].some(isOwn);
  }

  #addConfirmation({ stream, seq, ...step }: TimedStep): void {
    const message = `${stream!} ${seq!}`;
    if (this.#stored.has(message)) return;
    setBounded(this.#stored, message, true);
    const source = this.#sourceOf({ ...step, kind: 'publish' });
    if (source === null) return;
    source.isStored = true;
    const sent = source.arrivals.at(-1);
    if (sent !== undefined) this.#keep(source.finished, { fromMs: sent.fromMs, toMs: step.atMs });
  }

  #idle(): { readonly name: string; readonly last: Step }[] {
    return this.#firstLaterWork().filter(({ toMs }) => toMs === Infinity);
  }

  #firstLaterWork(): { readonly name: string; readonly last: Step; readonly toMs: number }[] {
    const { teamOf, counts } = this.#watched;
    const shared = new Map<string, Source[]>();
    for (const source of this.#telling()) {
      const team = teamOf(source.service);
      if (team !== null) getOrInsert(shared, `${team} ${source.key}`, () => []).push(source);
    }
    return [...shared.values()].flatMap((sources) => {
      const counted = sources.filter(({ service }) => counts(service));
      // An instance that only listens must not stand in for one that answers.
      const finishing = counted.filter((each) => this.#isFinishing(each));
      const own = finishing.length > 0 ? finishing : counted;
      const { name, last } = own[0] ?? sources[0]!;
      const toMs = minOf(own.map((source) => this.#workedMsOf(source)));
      const isDue = sources.some(
        (each) => !each.isSpent && (each.isLive || this.#isFinishing(each)),
      );
      return isDue || toMs < Infinity ? { name, last, toMs } : [];
    });
  }

  /** Infinity: it gave no work after the fault. */
  #workedMsOf(source: Source): number {
    const firstMs = (each: Source): number =>
      this.#signsOf(each).find(({ fromMs }) => fromMs >= this.#endedMs)?.toMs ?? Infinity;
    if (source.isOutput || this.#isFinishing(source)) return firstMs(source);
    const outputs = [...this.#sources.values()].filter(
      ({ isOutput, service }) => isOutput && service === source.service,
    );
    const work = withoutHeartbeats(outputs, this.#watched.isHeartbeat);
    const outputMs = minOf((work.length > 0 ? work : outputs).map(firstMs));
    return Math.max(firstMs(source), outputMs === Infinity ? 0 : outputMs);
  }

  /** The sources that show whether their service works. */
  #telling(): Source[] {
    const all = [...this.#sources.values()];
    const readers = new Set(all.flatMap(({ isOutput, service }) => (isOutput ? [] : service)));
    const isReader = (service: string): boolean =>
      [...readers].some((each) => this.#isSameTeam(each, service));
    const { isBeside, isHeartbeat, isGreeting } = this.#watched;
    const outputs = all.filter(
      (each) => each.isOutput && !isReader(each.service) && !isGreeting(each),
    );
    const byInstance = groupBy(outputs, ({ service }) => service);
    return [
      ...all.filter(({ isOutput, last }) => !isOutput && !isBeside(last)),
      ...[...byInstance.values()].flatMap((own) => tellingOutputs(own, isHeartbeat)),
    ];
  }

  #isSameTeam(one: string, other: string): boolean {
    const { teamOf } = this.#watched;
    return one === other || (teamOf(one) !== null && teamOf(one) === teamOf(other));
  }

  /** Whether its instance has finished any of its messages, or one that shares them has. */
  #isFinishing({ key, last }: Source): boolean {
    return [...(this.#finishers.get(key) ?? [])].some((each) => this.#watched.mayTake(each, last));
  }

  #signsOf(source: Source): Sign[] {
    const { isOutput, finished, arrivals } = source;
    const isStored = isOutput && finished.some(({ fromMs }) => fromMs >= this.#endedMs);
    return isStored || this.#isFinishing(source) ? finished : arrivals;
  }

  #keep(signs: Sign[], sign: Sign): void {
    // The first sign after the end is the one that counts.
    if ((signs.at(-1)?.fromMs ?? -Infinity) >= this.#endedMs) return;
    if (signs.push(sign) > SIGNS_MAX) signs.splice(0, SIGNS_MAX / 2);
  }

  #sourceOf(step: TimedStep): Source | null {
    const { service, kind } = step;
    const isOutput = kind === 'publish';
    const name = isOutput ? this.#watched.kindOf(step.subject) : sourceNameOf(step);
    const key = [isOutput, step.subscription ?? name, this.#watched.consumerOf(step)].join(' ');
    const id = `${service} ${key}`;
    const limit = isOutput ? SOURCES_MAX / 2 : SOURCES_MAX;
    if (!this.#sources.has(id) && this.#sources.size >= limit) return null;
    return getOrInsert(this.#sources, id, () => {
      const empty = { count: 0, last: step, isLive: this.#hasBegun, arrivals: [], finished: [] };
      return {
        service,
        name,
        key,
        isOutput,
        varies: false,
        isStored: false,
        isSpent: false,
        ...empty,
      };
    });
  }
}

/** Null: none of these times has come. */
function latestOf(timesMs: readonly number[]): number | null {
  const past = timesMs.filter((ms) => ms !== Infinity);
  return past.length === 0 ? null : maxOf(past);
}

export function isFinish({ kind, handling, rejection }: Step): boolean {
  return FINISHES.includes(kind) && handling !== undefined && rejection !== 'busy';
}

export function sourceNameOf({ stream, subscription, subject }: Step): string {
  return stream ?? withoutIds(subscription ?? subject);
}
