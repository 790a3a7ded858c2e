/** The end of a run: lets each stream recover, reads all its replicas and gives its verdict. */
import { getOrInsert, pushAll, sumOf } from '../base/collections.js';
import { toErrorData } from '../base/errors.js';
import { numberOf } from '../base/json.js';
import { toleratedOf } from '../base/membership.js';
import { counted, groupedRange } from '../base/text.js';
import type { StreamState } from '../core/stream/types.js';
import { passes, refuseIfEnded } from '../io/waits.js';
import type { JetStreamAccess } from '../nats/jetstream/access.js';
import { decide, examined } from '../run/decide.js';
import type { Verdict } from '../run/types.js';
import { checkCopies, type Checked, type Expectation } from './check.js';
import { hasSources, isInMemory, isQueue, writesLate } from './config.js';
import type { Disturbances } from './disturbances.js';
import { excessIn, oversized } from './excess.js';
import type { Published } from './ledger.js';
import type { ReadCopy } from './leftovers.js';
import type { Copy } from './losses.js';
import { miscount, misnumbered, storedRefusals, type ReportedCopy } from './misreports.js';
import { pausesOf } from './pauses.js';
import { readCopy, seenIn } from './reading.js';
import { Recovery, type RecoveryOptions } from './recovery.js';
import { checkSources } from './sources.js';
import type { TestedStream } from './stream.js';
import { VERDICTS, type Obstacle, type Symptom } from './symptoms.js';
import type { ConsumerResult } from './workloads/consumer.js';

/** A replica may be rebuilding its store while it is read, so a difference has to last this long. */
const CONFIRM_AFTER_MS = 5_000;

/** A long series of messages comes before this reading. Any earlier, it would push evidence out. */
const SERIES_READING = 2;

/** A short `max_age` may empty a stream before it is read. It then gets new messages. */
const READINGS_MAX = 4;

/** One symptom of a stream, or of one of its consumers. */
export interface SymptomResult {
  readonly symptom: Symptom;
  readonly verdict: 'violated' | 'stalled';
  /** Null: it concerns the stream itself. */
  readonly consumer: string | null;
  /** Messages, summed over the copies. For `behind` and `outdated`: replicas. For a pause: seconds. Otherwise 1. */
  readonly amount: number;
  /** What exactly fails, where the symptom can be slight or grave. */
  readonly parts?: readonly string[];
  /** The first of its reasons. */
  readonly text: string;
}

export interface StreamResult {
  readonly name: string;
  /** The stream that it mirrors, or its first source. */
  readonly origin: string | null;
  readonly traits: string;
  readonly verdict: Verdict;
  /** The gravest of `symptoms`; null: nothing speaks against the servers. */
  readonly symptom: Symptom | null;
  readonly symptoms: readonly SymptomResult[];
  readonly reasons: readonly string[];
  /** Those of the reasons that leave a part of it undecided, also beside a symptom. */
  readonly doubts: readonly string[];
  /** Counts of the published messages that the stream selects. */
  readonly acknowledged: number;
  readonly unacknowledged: number;
  /** The servers whose copies were read. */
  readonly servers: readonly string[];
  /** Counts of messages, summed over these copies. */
  readonly matched: number;
  /** Missing messages that its limits or its clients can have removed. */
  readonly removedByLimits: number;
  /** Those of them that a mirror may never have got, because its origin removed them first. */
  readonly removedByOrigin: number;
  /** Its longest wait without progress after the faults, of those that ended well. */
  readonly stallMs: number;
  readonly consumers: readonly ConsumerResult[];
  /** Each with the number of its operations that the servers confirmed. */
  readonly workloads: readonly { readonly name: string; readonly confirmed: number }[];
}

export interface JudgeOptions extends RecoveryOptions {
  readonly access: JetStreamAccess;
  readonly disturbances: Disturbances;
}

type Reason =
  | SymptomResult
  | { readonly verdict: 'inconclusive'; readonly symptom: null; readonly text: string };

/** Checks copies that were read, with the limits as they apply at the time of the call. */
type Check = () => Checked;

interface Judgement {
  readonly result: StreamResult;
  /** Whether it recovered and was read without a difference, so that its mirrors can be checked. */
  readonly isSound: boolean;
}

interface Reading {
  readonly check: Check;
  readonly checked: Checked;
  readonly copies: readonly Copy[];
  /** Exceeded limits, and wrong sequences and counts. */
  readonly flaws: readonly Obstacle[];
  readonly failures: readonly string[];
}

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

class StreamJudge {
  readonly stream: TestedStream;
  readonly #options: JudgeOptions;
  readonly #recovery: Recovery;
  readonly #obstacles: Obstacle[] = [];
  /** What its consumers showed before they were updated. */
  #inspected: readonly Obstacle[] = [];
  /** False: an obstacle makes the further steps of its recovery pointless. */
  #isOpen = true;
  /** It has taken the sample of the first reading, and no series yet. */
  #owesSeries = false;

  constructor(stream: TestedStream, options: JudgeOptions) {
    this.stream = stream;
    this.#options = options;
    this.#recovery = new Recovery(stream, options);
  }

  /** @param nth  the reading that follows */
  async lift(nth: number): Promise<void> {
    this.#passed(this.#recovery.overwritten);
    // An update can repair what the faults have damaged.
    const { lifts, workloads } = this.stream;
    const isUpdated = nth === 1 && (lifts !== null || workloads.has('lifecycle'));
    [this.#inspected] = await Promise.all([
      isUpdated ? this.#recovery.inspectConsumers() : [],
      lifts !== null && this.#inspect(),
    ]);
    this.#isOpen &&= this.#passed(await this.#recovery.lift());
  }

  async #inspect(): Promise<void> {
    this.#isOpen = this.#passed(await this.#recovery.inspect());
    if (!this.#isOpen || !this.stream.mayLackMessages) return;
    const look = async (): Promise<Obstacle[]> => {
      const readMs = Date.now();
      return this.#excessIn((await this.#copies()).copies, readMs);
    };
    if ((await look()).length === 0) return;
    await passes(CONFIRM_AFTER_MS, this.#options.signal);
    pushAll(this.#obstacles, await look());
  }

  /** @param nth  the reading that follows */
  async publish(nth: number): Promise<void> {
    this.#isOpen &&= this.#passed(await this.#recovery.open());
    if (!this.#isOpen) return;
    const load = nth === SERIES_READING ? this.#recovery.series() : this.#recovery.sample();
    this.#owesSeries = this.#passed(await load) && nth < SERIES_READING;
    if (nth === 1) pushAll(this.#obstacles, await this.#recovery.steps());
    if (nth === SERIES_READING) pushAll(this.#obstacles, await this.#recovery.stepSeries());
    this.#isOpen = this.#passed(await this.#recovery.mark());
  }

  /** @param origin  for a mirror. Its origin's messages go on expiring while it catches up. */
  async examine(origin: Check | null): Promise<Reading> {
    const { signal } = this.#options;
    if (this.#isOpen) this.#passed(await this.#catchUp());
    let reading = await this.#read(origin);
    if (reading.checked.differences.length + reading.flaws.length + reading.failures.length > 0) {
      const wrong = reading.checked.differences.filter(isChange);
      await passes(CONFIRM_AFTER_MS, signal);
      reading = await this.#read(origin);
      // A store that is being rebuilt may lack messages, but has no wrong ones.
      if (!reading.checked.differences.some(isChange)) pushAll(this.#obstacles, wrong);
    }
    refuseIfEnded(signal);
    return reading;
  }

  /** Waits for its clients, and gives the verdict. */
  async judge(reading: Reading): Promise<Judgement> {
    const { checked, copies, flaws, failures } = reading;
    const seen = seenIn(copies, checked, this.stream);
    if (this.#isOpen && seen !== null) {
      pushAll(this.#obstacles, await this.#recovery.audit(seen));
      this.#passed(await this.#recovery.cleanUp(seen, this.#readCopy));
    } else if (seen !== null) pushAll(this.#obstacles, await this.#recovery.proofs(seen));
    const named = new Set(this.#obstacles.map(({ consumer }) => consumer));
    pushAll(
      this.#obstacles,
      this.#inspected.filter(({ consumer }) => !named.has(consumer)),
    );
    const { origin, publisher } = this.stream;
    if (origin === null && seen !== null)
      pushAll(this.#obstacles, storedRefusals(publisher.refused, seen.seqOf));
    pushAll(this.#obstacles, [...this.stream.alterations.obstacles, ...flaws, ...this.#pauses()]);
    const isSound = this.#obstacles.length + checked.differences.length + failures.length === 0;
    // No further reading follows, and one symptom must not hide another.
    if (!isSound && this.#isOpen && this.#owesSeries) this.#passed(await this.#recovery.series());
    const reasons = this.#unlessErased(this.#reasonsOf(reading));
    const evidence = [
      { ...checked.evidence, violations: 0 },
      examined(
        'replicas',
        copies.length,
        this.#recovery.servers === null ? null : this.#toRead().length,
      ),
      examined('stored messages', this.#compared(checked), 1),
      ...this.stream.consumers.map(({ delivered }) => examined('deliveries', delivered, 1)),
    ];
    const result = this.#result(decide(reasons, evidence), reasons, reading);
    return { result, isSound };
  }

  unjudged(origin: string): StreamResult {
    const text = `it was not checked, because its origin ${origin} did not pass`;
    return this.#result('inconclusive', [undecided(text)], null);
  }

  #pauses(): Obstacle[] {
    const { disturbances, monitor, stallAtMostMs } = this.#options;
    const limitMs = this.stream.origin === null ? stallAtMostMs.others : stallAtMostMs.copies;
    const lateMsAt = (atMs: number): number => monitor.lateMsAt(atMs);
    return pausesOf(this.stream, { calms: disturbances.calms, limitMs, lateMsAt });
  }

  #catchUp(): Promise<Obstacle | null> {
    if (!hasSources(this.stream.config)) return this.#recovery.catchUp();
    return this.#recovery.catchUpWithSources(this.#readCopy);
  }

  readonly #readCopy: ReadCopy = (server, range) =>
    readCopy(this.#options.access, this.stream, server, range);

  /** Records the obstacle of a step. True: there was none. */
  #passed(obstacle: Obstacle | null): boolean {
    if (obstacle !== null) this.#obstacles.push(obstacle);
    return obstacle === null;
  }

  #reasonsOf({ checked, failures }: Reading): Reason[] {
    const { monitor } = this.#options;
    const reasons = [
      ...checked.differences.map((each): Reason => ({
        ...each,
        verdict: 'violated',
        consumer: null,
      })),
      ...this.#obstacles.map((obstacle) =>
        monitor.answersEverywhere
          ? symptomOf(obstacle)
          : undecided(`${obstacle.text}, and a server does not answer at all`),
      ),
    ];
    const doubts =
      reasons.length + failures.length === 0 ? this.#doubtsOf(checked) : this.#refusedSizes();
    return [...reasons, ...failures.map(undecided), ...doubts.map(undecided)];
  }

  /** Why a stream in which nothing is wrong does not pass. */
  #doubtsOf(checked: Checked): string[] {
    const { publisher, origin, workloads } = this.stream;
    if (this.#compared(checked) === 0) return ['its limits left no message to compare'];
    const [idle] = [...workloads].find(([, { confirmed }]) => confirmed === 0) ?? [];
    if (idle !== undefined) return [`the servers confirmed no operation of ${idle}`];
    if (origin !== null) return [];
    if (publisher.loadStoredMs === null)
      return [`it acknowledged no message of the load: ${publisher.lastError}`];
    const never = this.#refusedSizes();
    if (never.length > 0) return never;
    return checked.foreign
      .slice(0, 1)
      .map(
        (range) =>
          `it has used sequences that no published message explains: ${groupedRange(range)}`,
      );
  }

  /** The messages of a queue are compared when they are delivered, short-lived ones when they come. */
  #compared({ matched }: Checked): number {
    const { config, consumers, watch } = this.stream;
    if (isQueue(config)) return matched + sumOf(consumers, ({ delivered }) => delivered);
    const { overMs } = this.#options.disturbances;
    return (
      matched + [...watch.strays.values()].filter((each) => each && each.sentMs > overMs).length
    );
  }

  /** Of a queue, only the leader can be read. */
  #toRead(): readonly string[] {
    const { monitor } = this.#options;
    const { name, config } = this.stream;
    const servers = this.#recovery.servers ?? [...monitor.copiesOf(name).keys()];
    if (!isQueue(config)) return servers;
    const leader = monitor.leaderOf(name);
    return leader === null ? servers.slice(0, 1) : [leader];
  }

  #refusedSizes(): string[] {
    const { publisher, origin } = this.stream;
    if (origin !== null || !this.#isOpen) return [];
    return publisher.neverAccepted.map(
      ([size, reason]) => `it acknowledged no message of ${counted(size, 'byte')}: ${reason}`,
    );
  }

  /** Nothing is promised of a stream after a majority of its copies was erased. */
  #unlessErased(reasons: Reason[]): Reason[] {
    const { config, fewestReplicas } = this.stream;
    const storage = isInMemory(config) ? 'memory' : writesLate(config) ? 'buffer' : 'file';
    const erased = this.#options.monitor.erasedAtOnce(this.stream.name, storage);
    if (reasons.length === 0 || erased <= toleratedOf(fewestReplicas)) return reasons;
    const what =
      storage === 'buffer' ? 'writes that persist_mode: async delays' : `${storage} storage`;
    const advice =
      storage === 'memory' && fewestReplicas === 1
        ? '; test it in a scenario of its own, without restarts'
        : '';
    const why = `${counted(erased, 'server')} with a copy lost all ${what} at once`;
    const text = `${why}, which ${counted(fewestReplicas, 'replica')} cannot survive${advice}`;
    return [text, ...reasons.map((reason) => reason.text)].map(undecided);
  }

  async #copies(): Promise<{ copies: ReportedCopy[]; failures: string[] }> {
    const [copies, failures] = [[] as ReportedCopy[], [] as string[]];
    for (const server of this.#toRead()) {
      try {
        copies.push(await this.#copyOn(server));
      } catch (error) {
        failures.push(`${server} could not be read: ${toErrorData(error).message}`);
      }
    }
    return { copies, failures };
  }

  async #read(origin: Check | null): Promise<Reading> {
    const readMs = Date.now();
    const { copies, failures } = await this.#copies();
    const check: Check = () =>
      hasSources(this.stream.config)
        ? this.#checkSources(copies)
        : checkCopies(this.#expectationOf(this.stream, origin?.() ?? null), copies);
    const checked = check();
    const { origin: input, ledger, hasMarkers } = this.stream;
    const miscounts = copies.flatMap((copy) => miscount(copy, checked.removed > 0, hasMarkers));
    const periods = this.stream.periods(Date.now());
    const firstSeq = numberOf(periods[0]!.facts.config['first_seq']);
    const flaws = [
      ...(input === null ? oversized(ledger.messages, periods) : []),
      ...(input === null ? misnumbered(ledger.messages, firstSeq, this.#recovery.beganMs) : []),
      // A replica that has not caught up may not know the limits, and is still changing.
      ...(this.#recovery.servers === null ? [] : [...this.#excessIn(copies, readMs), ...miscounts]),
    ];
    return { check, checked, copies, flaws, failures };
  }

  #excessIn(copies: readonly Copy[], readMs: number): Obstacle[] {
    const { origin, possibleConfigs: configs, subjectOf, watch } = this.stream;
    const periods = origin === null ? this.stream.periods(readMs) : [];
    return excessIn(copies, {
      configs,
      periods,
      subjectOf,
      sightings: watch.sightings,
      readMs,
    });
  }

  #expectationOf(stream: TestedStream, origin: Checked | null): Expectation {
    const { ledger, subjectOf, releasedMs, watch: watched } = stream;
    const { passedUntilMs } = this.#options.disturbances;
    const history = { periods: stream.periods(Date.now()), watched, releasedMs, origin };
    return { published: ledger.messages, subjectOf, passedUntilMs, ...history };
  }

  #checkSources(copies: readonly Copy[]): Checked {
    const { origins, subjectOf, watch, hasMarkers } = this.stream;
    const sources = origins.map((origin) => {
      const { found, removedMs } = checkCopies(this.#expectationOf(origin, null), []);
      return { name: origin.name, selected: this.#selectedOf(origin), found, removedMs };
    });
    const periods = this.stream.periods(Date.now());
    return checkSources(
      {
        sources,
        periods,
        subjectOf,
        sightings: watch.sightings,
        strays: watch.strays,
        hasMarkers,
        dueMs: this.#recovery.beganMs,
      },
      copies,
    );
  }

  /** Errors: timeout, originRefused. */
  async #copyOn(server: string): Promise<ReportedCopy> {
    const { monitor } = this.#options;
    const report = (): StreamState => {
      const copy = monitor.copiesOf(this.stream.name).get(server);
      if (copy === undefined) throw new Error('it does not report its copy');
      return copy;
    };
    const before = report();
    const held = await this.#readCopy(server, { first: 1, last: before.last });
    if (before.messages > held.size) await monitor.refresh();
    return { server, held, before, after: report(), upTo: this.#requiredUpTo(before.last) };
  }

  /**
   * A replica that fell behind has not lost what it never got. But if every server answers, one of
   * them has to have what was once seen stored.
   */
  #requiredUpTo(last: number): number {
    const { monitor } = this.#options;
    if (this.#recovery.servers !== null) return Infinity;
    const seen = monitor.furthest(this.stream.name).last;
    const isKept = [...monitor.copiesOf(this.stream.name).values()].some(
      (copy) => copy.last >= seen,
    );
    return isKept || !monitor.answersEverywhere ? last : seen;
  }

  #selectedOf({ ledger }: TestedStream): Published[] {
    return ledger.messages.filter((message) => this.stream.subjectOf(message) !== null);
  }

  #result(verdict: Verdict, reasons: readonly Reason[], reading: Reading | null): StreamResult {
    const { name, origin, origins, traits } = this.stream;
    const selected = (origin === null ? [this.stream] : origins).flatMap((each) =>
      this.#selectedOf(each),
    );
    const acknowledged = selected.filter(({ seq }) => seq !== null).length;
    return {
      name,
      origin: origin?.name ?? null,
      traits,
      verdict,
      symptom: reasons.find((reason) => reason.verdict === verdict)?.symptom ?? null,
      symptoms: symptomsOf(reasons),
      reasons: reasons.map(({ text }) => text),
      doubts: reasons.filter(({ symptom }) => symptom === null).map(({ text }) => text),
      acknowledged,
      unacknowledged: selected.length - acknowledged,
      servers: reading?.copies.map(({ server }) => server) ?? [],
      matched: reading?.checked.matched ?? 0,
      removedByLimits: reading?.checked.removed ?? 0,
      removedByOrigin: reading?.checked.overtaken ?? 0,
      stallMs: Math.round(this.stream.stallMs),
      consumers: this.stream.consumers.map((consumer) => consumer.resultOf(selected)),
      workloads: [...this.stream.workloads].map(([each, { confirmed }]) => ({
        name: each,
        confirmed,
      })),
    };
  }
}

/** Adds up the reasons that several copies give for the same symptom. */
function symptomsOf(reasons: readonly Reason[]): SymptomResult[] {
  const groups = new Map<string, SymptomResult[]>();
  for (const reason of reasons) {
    if (reason.symptom !== null)
      getOrInsert(groups, `${reason.symptom} ${reason.consumer ?? ''}`, () => []).push(reason);
  }
  return [...groups.values()].map((group) => {
    const parts = [...new Set(group.flatMap((each) => each.parts ?? []))];
    const amount = sumOf(group, (each) => each.amount);
    return { ...group[0]!, amount, ...(parts.length > 0 && { parts }) };
  });
}

function symptomOf({ symptom, text, amount = 1, consumer, parts }: Obstacle): SymptomResult {
  const verdict = VERDICTS[symptom];
  return { symptom, verdict, consumer: consumer ?? null, amount, ...(parts && { parts }), text };
}

function isChange({ symptom }: Pick<Obstacle, 'symptom'>): boolean {
  return symptom === 'changed';
}

function undecided(text: string): Reason {
  return { verdict: 'inconclusive', symptom: null, text };
}
