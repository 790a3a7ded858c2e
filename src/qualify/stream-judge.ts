/** One reading of one stream: lets it recover, examines its copies and gives its verdict. */
import pLimit, { type LimitFunction } from 'p-limit';
import { pushAll } from '../base/collections.js';
import { passes, refuseIfEnded } from '../io/waits.js';
import { decide, examined } from '../run/decide.js';
import type { Verdict } from '../run/types.js';
import { Backlog } from './backlog.js';
import type { Checked } from './check.js';
import { DATA_SYMPTOMS } from './differences.js';
import { FULL_REFUSAL, hasSources, isQueue, limitOf } from './config.js';
import { misappliedLimits, wasFullOnlyBefore } from './discard-new.js';
import { Doubts } from './doubts.js';
import { LastLook } from './last-look.js';
import {
  copiedRefusals,
  falseDuplicates,
  storedRefusals,
  wrongAcknowledgements,
} from './misreports.js';
import { judgeRefusals, PERMANENT_ERRORS } from './refusals.js';
import { outagesOf } from './outages.js';
import { pausesOf } from './pauses.js';
import { stallLimitOf } from './stall-limits.js';
import { StallWatch } from './stall-watch.js';
import { isExplained } from './places.js';
import { seenIn } from './reading.js';
import { Recovery } from './recovery.js';
import { refill } from './refill.js';
import { hasReturned } from './returns.js';
import { Room } from './room.js';
import { exceededLimits, impossibleReports, lateExpiries } from './running-reports.js';
import {
  CONFIRM_AFTER_MS,
  StreamCopies,
  type Check,
  type JudgeOptions,
  type Reading,
} from './stream-copies.js';
import {
  mergedReasons,
  symptomOf,
  symptomsOf,
  undecided,
  UNJUDGED,
  type Reason,
  type StreamResult,
  type SymptomResult,
} from './stream-result.js';
import type { TestedStream } from './stream.js';
import type { Obstacle } from './symptoms.js';
import {
  BACKLOG,
  CALM_WORK,
  DEPARTED,
  DRAINING,
  EMPTIED,
  FOLLOWERS_BACKLOG,
  INFO,
  LIFTED,
  OLD_CONNECTIONS,
  RETURNS,
  SKIPPABLE,
  UNCONFIRMED,
  UNFINISHED_SCALING,
  WHEN_FULL,
} from './untested.js';
import type { TestedConsumer } from './workloads/consumer.js';
import { LATE_UPDATES } from './workloads/lifecycle.js';
import type { Client, Seen } from './workloads/workload.js';

const SHORT_AGE_MS = 60_000;
/** A long series of messages comes before this reading. Any earlier, it would push evidence out. */
export const SERIES_READING = 2;

export interface Judgement {
  readonly result: StreamResult;
  readonly reasons: readonly Reason[];
  /** Whether it takes messages and its replicas catch up, so that it can be read again. */
  readonly works: boolean;
  /** Whether it also holds what was published, so that its copies can be checked. */
  readonly isSound: boolean;
  /** What the reports of its replicas, its copies and the deliveries of its consumers have proved since. */
  readonly lastLook: () => Promise<Reason[]>;
}

export class StreamJudge {
  readonly stream: TestedStream;
  readonly #options: JudgeOptions;
  readonly #recovery: Recovery;
  readonly #copies: StreamCopies;
  readonly #doubts: Doubts;
  readonly #obstacles: Obstacle[] = [];
  /** What an earlier reading has found. */
  #earlier: readonly Reason[];
  /** The stalls that an earlier reading has found. */
  readonly #stalls: readonly SymptomResult[];
  /** It has limits that the later checks would reach. */
  #hasLifts = false;
  /** Each workload has been asked for a step. */
  #hasStepped = false;
  /** What its consumers showed before its limits were lifted. */
  #inspected: readonly Obstacle[] = [];
  /** False: an obstacle makes the further steps of its recovery pointless. */
  #isOpen = true;
  /** It has taken the sample of the first reading, and no series yet. */
  #owesSeries = false;
  /** The series has come before this reading, so a mirror has had its time. */
  #isLate = false;
  #backlog: Backlog | null = null;
  /** What its replicas kept beside that backlog. */
  #besideBacklog: readonly Obstacle[] = [];

  constructor(stream: TestedStream, options: JudgeOptions, earlier: readonly Reason[] = []) {
    this.stream = stream;
    this.#earlier = earlier.filter(({ symptom }) => symptom !== null);
    this.#stalls = earlier.flatMap((each) => (each.verdict === 'stalled' ? each : []));
    this.#options = options;
    this.#recovery = new Recovery(stream, options);
    this.#copies = new StreamCopies(stream, this.#recovery, options);
    this.#doubts = new Doubts(stream, options);
  }

  /** What it shows without a new message. @param nth  the reading that follows */
  async inspect(nth: number): Promise<void> {
    this.#passed(this.#recovery.replicas.overwritten);
    this.#isLate = nth >= SERIES_READING;
    if (nth > 1) return;
    this.#hasLifts = new Room(this.stream).lifts !== null;
    await (this.#hasLifts ? this.#inspectWithinLimits() : this.#readLastValues());
  }

  /** An update can repair what the faults have damaged, so all that its limits allow comes before it. */
  async lift(): Promise<void> {
    if (!this.#hasLifts || !this.#isOpen) return;
    const { retried } = this.#recovery;
    await this.#writeWithinLimits();
    if (this.#recovery.retried > retried) this.stream.untested.push(CALM_WORK);
    this.#isOpen = this.#passed(await this.#recovery.lift());
  }

  /** A replica that has missed the update of a key still has the right count, and the next message repairs it. */
  async #readLastValues(): Promise<void> {
    const { config, untested } = this.stream;
    const { replicas } = this.#recovery;
    if (
      limitOf(config, 'max_msgs_per_subject') === Infinity ||
      isQueue(config) ||
      hasSources(config)
    )
      return;
    this.#passed(await replicas.inspect());
    const reading = replicas.servers && (await this.#confirmed(() => this.#copies.readEarly()));
    if (reading?.failures.length !== 0) untested.push(SKIPPABLE.lastValues);
    if (reading !== null) this.#earlier = findingsOf(reading);
  }

  async #inspectWithinLimits(): Promise<void> {
    const { untested } = this.stream;
    untested.push(LIFTED);
    this.#passed(await this.#recovery.replicas.inspect());
    this.#isOpen = this.#recovery.replicas.servers !== null;
    await this.#untilOnlyBacklog();
    const read = (): Promise<Reading> => this.#copies.readEarly();
    const reading = await (this.#isOpen ? this.#confirmed(read) : read());
    this.#endBacklogOfFaults(reading);
    const seen = seenIn(reading.copies, reading.checked, this.stream);
    this.#inspected = await this.#recovery.inspectConsumers(seen?.held ?? new Map());
    if (!this.#isOpen) return;
    const { mayBeStuck } = new Room(this.stream);
    if (mayBeStuck) untested.push(SKIPPABLE.removalsWithinLimits);
    const flaws = reading.flaws.filter(({ parts }) => !(mayBeStuck && parts.includes('max_age')));
    this.#earlier = findingsOf({ ...reading, flaws });
    if (reading.failures.length > 0) untested.push(SKIPPABLE.contentWithinLimits);
    if (seen !== null && !mayBeStuck) await this.#cleanUp(seen);
  }

  async #writeWithinLimits(): Promise<void> {
    const { workloads, untested } = this.stream;
    const writers = [...workloads].flatMap(([name, each]) => (name === 'lifecycle' ? [] : each));
    if (await this.#recovery.hasRoomForSteps()) {
      await this.#step();
      if (writers.length > 0) await this.#auditWithinLimits(writers);
    } else if (writers.length > 0) untested.push('the workloads within the limits');
    if (this.#passed(await this.#recovery.loadWithinLimits()))
      this.#passed(await this.#recovery.answersWhenFull(this.#options.entrances.connections));
  }

  /** Only a later message shows that every replica has come to their last request. */
  async #auditWithinLimits(clients: readonly Client[]): Promise<void> {
    if (!this.#passed(await this.#recovery.mark()) || !this.#passed(await this.#catchUp())) return;
    const reading = await this.#confirmed(() => this.#copies.read(null));
    if (reading.failures.length > 0) this.stream.untested.push(SKIPPABLE.contentWithinLimits);
    const seen = seenIn(reading.copies, reading.checked, this.stream);
    const found = seen === null ? [] : await this.#recovery.proofs(seen, clients);
    this.#earlier = mergedReasons(this.#earlier, [...findingsOf(reading), ...found.map(symptomOf)]);
  }

  async #step(): Promise<void> {
    if (!this.#hasStepped) pushAll(this.#obstacles, await this.#recovery.steps());
    this.#hasStepped = true;
  }

  /** @param nth  the reading that follows */
  async publish(nth: number, mirrors: readonly StreamJudge[] = []): Promise<void> {
    this.#isOpen &&= this.#passed(await this.#recovery.open());
    if (!this.#isOpen) return;
    if (nth === SERIES_READING) await this.#probeConsumers(mirrors);
    if (this.#takesLoad) {
      if (nth === SERIES_READING) await refill(this.stream, this.#options);
      const isTaken = this.#passed(
        await (nth === SERIES_READING ? this.#series() : this.#recovery.sample()),
      );
      this.#owesSeries = isTaken && nth < SERIES_READING;
    }
    if (nth === 1) await this.#step();
    if (nth === SERIES_READING) await this.#stepSeries();
    if (nth >= SERIES_READING) await this.#beginBacklog();
    this.#isOpen = this.#passed(await this.#recovery.mark());
    // It has passed a reading, so it had recovered before.
    if (nth > 1 && this.#recovery.retried > 0) this.stream.untested.push(CALM_WORK);
  }

  /** `lifecycle` updates the consumers, which then have to serve a waiting pull again. */
  async #stepSeries(): Promise<void> {
    const leftOut = this.#stalls.flatMap(({ parts = [] }) => parts);
    const writers = [...this.stream.workloads.keys()].filter((name) => name !== 'lifecycle');
    if (this.stream.workloads.has('lifecycle')) {
      const steps = this.stream.consumers.length > 0 ? LATE_UPDATES.length : 1;
      for (let step = 0; step < steps; step++) {
        const failed = await this.#recovery.stepSeries([...leftOut, ...writers]);
        pushAll(this.#obstacles, failed);
        pushAll(this.#obstacles, await this.#recovery.redeliveries(this.#soundConsumers));
        if (failed.length > 0) break;
      }
      await this.#probeConsumers();
    }
    pushAll(this.#obstacles, await this.#recovery.stepSeries([...leftOut, 'lifecycle']));
  }

  async #probeConsumers(mirrors: readonly StreamJudge[] = []): Promise<void> {
    const inTurn = pLimit(1);
    await Promise.all([this, ...mirrors].map((judge) => judge.#wake(inTurn)));
    // Under a tight limit, the messages for one would replace those for another.
    for (const consumer of this.#soundConsumers)
      await consumer.probes.reachLimits(this.#options.signal);
    for (const judge of [this, ...mirrors])
      for (const consumer of judge.#soundConsumers) await consumer.probes.tryNaks();
    for (const mirror of mirrors)
      if (mirror.#recovery.retried > 0) mirror.stream.untested.push(CALM_WORK);
  }

  async #wake(inTurn: LimitFunction): Promise<void> {
    pushAll(this.#obstacles, await this.#recovery.wake(this.#soundConsumers, inTurn));
    if (this.stream.consumers.some(({ probes }) => probes.wasLate))
      this.stream.untested.push(CALM_WORK);
  }

  /** Those that have passed a reading, so that no other work wakes them. */
  get #soundConsumers(): TestedConsumer[] {
    const found = [...this.#earlier, ...this.#obstacles];
    return this.stream.consumers.filter(
      ({ name }) => !found.some((each) => each.symptom !== null && each.consumer === name),
    );
  }

  async #untilOnlyBacklog(): Promise<void> {
    const { length } = this.#recovery.replicas.servers ?? [];
    const { name, backlog } = this.stream;
    if (length < 2 || backlog === null) return;
    const { onWait, signal } = this.#options;
    await backlog.untilStill((ms, seen) => {
      onWait?.(name, seen);
      return passes(ms, signal);
    });
    onWait?.(name, null);
  }

  #endBacklogOfFaults({ checked }: Reading): void {
    const { backlog, untested } = this.stream;
    if (backlog === null) return;
    untested.push(DRAINING);
    if (!backlog.wasTested(checked.removedMs)) untested.push(BACKLOG);
    else if (this.#copies.unread().some((copy) => backlog.isHiddenOn(copy, checked.removedMs)))
      untested.push(FOLLOWERS_BACKLOG);
    backlog.release();
    this.stream.backlog = null;
  }

  /** A replica of an interest stream stores nothing while it lacks the consumers, so they have to have passed a reading. */
  async #beginBacklog(): Promise<void> {
    if (!isQueue(this.stream.config) || this.#earlier.some(concernsConsumer)) return;
    this.#backlog = new Backlog(this.stream);
    if (this.#takesLoad) this.#passed(await this.#recovery.sample());
    this.#backlog.endSample();
  }

  /** Once a queue is empty, its replicas agree whatever they kept before. */
  async #endBacklog(backlog: Backlog, reading: Reading): Promise<void> {
    const seen = seenIn(reading.copies, reading.checked, this.stream);
    if (seen !== null && findingsOf(reading).length === 0)
      this.#besideBacklog = await this.#recovery.replicas.cleanUp(seen, this.#copies.readCopy);
    backlog.release();
  }

  get #takesLoad(): boolean {
    return ![...this.#earlier, ...this.#obstacles].some(
      (each) => each.symptom && each.parts?.includes('load'),
    );
  }

  /** It goes through all servers in turn, unless one of them fails by itself. */
  async #series(): Promise<Obstacle | null> {
    const { entrances } = this.#options;
    this.#passed(await this.#recovery.newConnections(entrances));
    const isReached = this.#passed(await this.#recovery.everyEntrance(entrances));
    return await this.#recovery.series(isReached ? entrances.connections : []);
  }

  /** @param origin  for a mirror. Its origin's messages go on expiring while it catches up. */
  async examine(origin: Check | null): Promise<Reading> {
    if (this.#isOpen) this.#passed(await this.#catchUp());
    await this.#untilOnlyBacklog();
    const backlog = this.#backlog ?? this.stream.backlog;
    const reading = await this.#confirmed(() => this.#copies.read(origin, { backlog }));
    this.#endBacklogOfFaults(reading);
    if (this.#backlog !== null) await this.#endBacklog(this.#backlog, reading);
    return reading;
  }

  /** Reads a second time if the first reading finds something new. */
  async #confirmed(read: () => Promise<Reading>): Promise<Reading> {
    const { signal } = this.#options;
    const known = new Set(this.#earlier.map(({ text }) => text));
    let reading = await read();
    const found = findingsOf(reading).filter(({ text }) => !known.has(text));
    if (reading.failures.length + found.length > 0) {
      const wrong = [
        ...[...reading.checked.differences, ...reading.flaws].filter(isWrongMessage),
        ...(expiresSoon(this.stream) ? reading.excess.filter(isExcess) : []),
      ];
      await passes(CONFIRM_AFTER_MS, signal);
      reading = await read();
      const lasting = new Set(findingsOf(reading).map(({ symptom }) => symptom));
      if (found.some(({ symptom }) => !lasting.has(symptom)))
        this.stream.untested.push(UNCONFIRMED);
      pushAll(
        this.#obstacles,
        wrong.filter(({ symptom }) => !lasting.has(symptom)),
      );
    }
    refuseIfEnded(signal);
    return reading;
  }

  /** Waits for its clients, and gives the verdict. */
  async judge(reading: Reading): Promise<Judgement> {
    const { checked, copies, flaws, failures } = reading;
    const seen = seenIn(copies, checked, this.stream);
    if (copies.length === 0 && this.#isOpen && this.#recovery.replicas.servers !== null)
      this.#isOpen = this.#passed(await new StallWatch(this.stream, this.#options).vanished());
    if (seen !== null) await this.#audit(seen);
    const isAsked = this.#isOpen && !this.#stalls.some(({ parts }) => parts?.includes('answers'));
    if (seen !== null && isAsked)
      this.#passed(await this.#recovery.answers(this.#options.entrances));
    const named = new Set(this.#obstacles.map(({ consumer }) => consumer));
    pushAll(
      this.#obstacles,
      this.#inspected.filter(({ consumer }) => !named.has(consumer)),
    );
    const { origin, publisher, selfRejection } = this.stream;
    this.#passed(selfRejection);
    if (origin === null && seen !== null)
      pushAll(this.#obstacles, [
        ...storedRefusals(publisher.refused, seen.seqOf),
        ...falseDuplicates(publisher.refused, seen.seqOf),
      ]);
    pushAll(this.#obstacles, [
      ...this.#recovery.refusedByLimits,
      ...this.#wrongResponses(),
      ...this.stream.alterations.obstacles,
      ...flaws,
      ...this.#wrongUnderLoad(),
      ...this.#pauses(checked),
      ...this.stream.watch.order.obstacles(
        seen?.held.keys() ?? [],
        this.#options.disturbances,
        checked.removedMs,
      ),
    ]);
    pushAll(
      this.#obstacles,
      this.#contradictions([...checked.differences, ...this.#obstacles, ...this.#earlier]),
    );
    const works = this.#isOpen && this.#recovery.replicas.servers !== null;
    if (!works) this.stream.untested.push(SKIPPABLE.afterStall);
    if (this.stream.revisions.hasUnfinishedScaling) this.stream.untested.push(UNFINISHED_SCALING);
    if (this.#options.entrances.hadUnexplainedBreak) this.stream.untested.push(OLD_CONNECTIONS);
    if (origin === null && hasReturned(copies, this.stream.watch.sightings, reading.readMs))
      this.stream.untested.push(RETURNS);
    if (this.stream.watch.hasFormerReplica) this.stream.untested.push(DEPARTED);
    if (seen !== null && !this.#owesSeries && !keepsAny(seen, this.stream))
      this.stream.untested.push(EMPTIED);
    if (works && !this.#owesSeries && !reading.hasInfo) this.stream.untested.push(INFO);
    // No further reading follows, and one symptom must not hide another.
    if (!works && this.#isOpen && this.#owesSeries) this.#passed(await this.#recovery.series());
    const found = mergedReasons(this.#earlier, this.#reasonsOf(reading));
    const isSound = works && failures.length === 0 && !found.some(concernsContent);
    const reasons = this.#doubts.unlessErased(found);
    const evidence = [
      { ...checked.evidence, violations: 0 },
      examined(
        'replicas',
        copies.length,
        this.#recovery.replicas.servers === null ? null : this.#copies.toRead().length,
      ),
      examined('stored messages', this.#doubts.compared(checked), 1),
      ...this.stream.consumers.map(({ worker }) =>
        examined('deliveries', worker.deliveries.messages, 1),
      ),
    ];
    const result = this.#result(decide(reasons, evidence), reasons, reading);
    this.#options.onJudged(result);
    const look = new LastLook(this.stream, this.#recovery, this.#options);
    const lastLook = async (): Promise<Reason[]> =>
      this.#doubts.unlessErased([
        ...(await look.since(reading)),
        ...[...this.#contradictions(found), ...this.#wrongUnderLoad()].map(symptomOf),
      ]);
    return { result, reasons, works, isSound, lastLook };
  }

  /** What its reads so far prove. */
  #contradictions(known: readonly (Obstacle | Reason)[]): Obstacle[] {
    const { origins, places, refetchRule, alterations } = this.stream;
    const symptoms = known.filter((each) => each.symptom !== null);
    return [
      ...places.conflicts(refetchRule()).filter((each) => !isExplained(each, symptoms)),
      ...copiedRefusals(origins, (message) => places.seqOf(message)),
      ...(symptoms.some(({ symptom }) => symptom === 'changed') ? [] : alterations.unpublished),
    ];
  }

  /** One stall must not hide another, so only the consumer that has stalled gets no second wait. */
  async #audit(seen: Seen): Promise<void> {
    const { clients, consumers } = this.stream;
    const stalled: readonly Client[] = this.#isOpen
      ? consumers.filter(({ name }) => this.#stalls.some(({ consumer }) => consumer === name))
      : clients;
    const others = clients.filter((client) => !stalled.includes(client));
    const found = [this.#recovery.audit(seen, others), this.#recovery.proofs(seen, stalled)];
    pushAll(this.#obstacles, (await Promise.all(found)).flat());
    if (this.#isOpen) await this.#cleanUp(seen);
  }

  async #cleanUp(seen: Seen): Promise<void> {
    pushAll(this.#obstacles, await this.#recovery.replicas.cleanUp(seen, this.#copies.readCopy));
  }

  unjudged(origin: string): Judgement {
    const text = `${UNJUDGED} ${origin} did not pass`;
    const reasons = mergedReasons(this.#earlier, [undecided(text)]);
    const result = this.#result(decide(reasons, []), reasons, null);
    return { result, reasons, works: false, isSound: false, lastLook: () => Promise.resolve([]) };
  }

  #pauses({ removedMs }: Checked): Obstacle[] {
    const { disturbances, monitor, stallAtMostMs } = this.#options;
    const limitMs = stallLimitOf(this.stream, stallAtMostMs);
    const { overMs } = disturbances;
    const calms = disturbances.calmsOf(
      [this.stream, ...this.stream.origins].map(({ name }) => name),
    );
    const lateMsAt = (atMs: number): number => monitor.lateMsAt(atMs);
    const outages = outagesOf(this.stream, disturbances);
    const pauses = pausesOf(this.stream, { calms, outages, overMs, limitMs, lateMsAt, removedMs });
    const isNew = ({ parts: [own] }: Obstacle): boolean =>
      pauses.every(({ parts, consumer }) => consumer !== undefined || parts[0] !== own);
    return [...pauses, ...this.stream.mixedStalls.filter(isNew)];
  }

  #wrongUnderLoad(): Obstacle[] {
    const { name, watch, hasMarkers } = this.stream;
    const { disturbances } = this.#options;
    const periods = this.stream.periods(Infinity);
    return [
      ...impossibleReports(watch.sightings, disturbances.damaged.get(name)),
      ...(hasMarkers ? [] : exceededLimits(watch.sightings, periods, disturbances)),
      ...(hasMarkers ? [] : lateExpiries(watch.sightings, periods, disturbances)),
    ];
  }

  /** A copy has the publisher of its origin, and refuses nothing to it. */
  #wrongResponses(): Obstacle[] {
    const { origin, markersFromMs, ledger, publisher, subjectOf, watch, untested } = this.stream;
    if (origin !== null) return [];
    const history = {
      messages: ledger.messages,
      refused: publisher.refused,
      subjectOf,
      sightings: watch.sightings,
      periods: this.stream.periods(Infinity),
      disturbances: this.#options.disturbances,
    };
    const found = [
      misappliedLimits(history, markersFromMs),
      judgeRefusals(history, publisher.acceptedSizes),
    ];
    if (publisher.hadMalformed || found.some(({ hasDoubtful }) => hasDoubtful))
      untested.push(PERMANENT_ERRORS);
    if (wasFullOnlyBefore(history.disturbances.lastReleaseMs, publisher.refused))
      untested.push(WHEN_FULL);
    return [
      ...found.flatMap(({ obstacles }) => obstacles),
      ...wrongAcknowledgements(publisher, this.stream.name),
    ];
  }

  #catchUp(): Promise<Obstacle | null> {
    if (!hasSources(this.stream.config)) return this.#recovery.replicas.catchUp();
    return this.#recovery.replicas.catchUpWithSources(this.#copies.readCopy);
  }

  /** Records the obstacle of a step. True: there was none. */
  #passed(obstacle: Obstacle | null): boolean {
    if (obstacle !== null) this.#obstacles.push(obstacle);
    return obstacle === null;
  }

  #reasonsOf({ checked, failures }: Reading): Reason[] {
    const differences = checked.differences.map(symptomOf);
    const [before, after] = [this.#besideBacklog, this.#obstacles];
    const reasons = this.#options.monitor.answersEverywhere
      ? mergedReasons(before.map(symptomOf), [...differences, ...after.map(symptomOf)])
      : [...differences, ...[...before, ...after].map(withoutServer)];
    const found = [...reasons, ...this.#earlier];
    const doubts = this.#doubts.beside(found, { checked, failures }, this.#isOpen);
    const isClean = found.length + doubts.length === 0 && this.#isLate;
    return [...reasons, ...(isClean ? this.#doubts.withoutNewMessage : doubts).map(undecided)];
  }

  #result(verdict: Verdict, reasons: readonly Reason[], reading: Reading | null): StreamResult {
    const { name, origin, origins, traits, publisher } = this.stream;
    const refused = origin === null ? publisher.refused : [];
    const selected = (origin === null ? [this.stream] : origins).flatMap((each) =>
      this.#copies.selectedOf(each),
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
      refusedAsFull: refused.filter(({ response }) => FULL_REFUSAL.test(response)).length,
      unacknowledgedOfWorkloads: selected.filter(({ seq, headers }) => seq === null && headers)
        .length,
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

function findingsOf({ checked, flaws }: Reading): Reason[] {
  return [...checked.differences, ...flaws].map(symptomOf);
}

function withoutServer({ text }: Obstacle): Reason {
  return undecided(`${text}, and a server does not answer at all`);
}

function concernsContent(reason: Reason): boolean {
  return DATA_SYMPTOMS.some((each) => reason.symptom === each && reason.consumer === null);
}

function concernsConsumer(reason: Reason): boolean {
  return reason.symptom !== null && reason.consumer !== null;
}

/** Only a message that has to stay refutes a count or a read. With sources, nobody knows which those are. */
function keepsAny({ held, removedMs }: Seen, { config }: TestedStream): boolean {
  return [...held.keys()].some((seq) => hasSources(config) || removedMs(seq) === Infinity);
}

/** Whether `max_age` can remove an excess between two readings. */
function expiresSoon({ config }: TestedStream): boolean {
  return limitOf(config, 'max_age') / 1e6 <= SHORT_AGE_MS;
}

/** A store counts a new message before it removes an old one, so one report of its bytes proves nothing. */
function isExcess({ symptom, parts }: Obstacle): boolean {
  return symptom === 'lingering' && !parts.includes('max_age') && !parts.includes('reported bytes');
}

/** A store that is being rebuilt may lack messages, but has no wrong ones. */
function isWrongMessage({ symptom }: Pick<Obstacle, 'symptom'>): boolean {
  return symptom === 'changed' || symptom === 'shifted' || symptom === 'duplicated';
}
