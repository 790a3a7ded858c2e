/** The end of a run: lets each stream recover, reads all its replicas and gives its verdict. */
import { toErrorData } from '../base/errors.js';
import { toleratedOf } from '../base/membership.js';
import { counted } from '../base/text.js';
import { passes, refuseIfEnded } from '../io/waits.js';
import type { JetStreamAccess } from '../nats/jetstream/access.js';
import { messagesOf, subjectOf } from '../nats/jetstream/batches.js';
import { batchesOf, openConsumerReader } from '../nats/jetstream/stream-reader.js';
import { decide, examined } from '../run/decide.js';
import type { Verdict } from '../run/types.js';
import { headerOf } from '../verify/record-compare.js';
import { checkCopies, type Checked, type Copy, type DataSymptom } from './check.js';
import type { ConsumerResult } from './consumer.js';
import type { Published } from './ledger.js';
import { Recovery, type Obstacle, type ProgressSymptom, type RecoveryOptions } from './recovery.js';
import type { TestedStream } from './stream.js';

/** A replica may be rebuilding its store while it is read, so a difference has to last this long. */
const CONFIRM_AFTER_MS = 5_000;

export type Symptom = DataSymptom | ProgressSymptom | 'crashed';

export interface StreamResult {
  readonly name: string;
  /** The stream that it mirrors. */
  readonly origin: string | null;
  readonly traits: string;
  readonly verdict: Verdict;
  /** Null: nothing speaks against the servers. */
  readonly symptom: Symptom | null;
  readonly reasons: readonly string[];
  /** Counts of the published messages that the stream selects. */
  readonly acknowledged: number;
  readonly unacknowledged: number;
  /** The servers whose copies were read. */
  readonly servers: readonly string[];
  /** Counts of messages, summed over these copies. */
  readonly matched: number;
  readonly removedByLimits: number;
  readonly consumers: readonly ConsumerResult[];
}

export interface JudgeOptions extends RecoveryOptions {
  readonly access: JetStreamAccess;
}

interface Reason {
  readonly verdict: Verdict;
  readonly symptom: Symptom | null;
  readonly text: string;
}

/** Checks copies that were read, with the limits as they apply at the time of the call. */
type Check = () => Checked;

interface Reading {
  readonly check: Check;
  readonly checked: Checked;
  readonly copies: readonly Copy[];
  readonly failures: readonly string[];
}

/** Errors: interrupted. */
export async function judgeStreams(
  streams: readonly TestedStream[],
  options: JudgeOptions,
): Promise<StreamResult[]> {
  const judges = streams.map((stream) => new StreamJudge(stream, options));
  const families = judges
    .filter(({ stream }) => stream.origin === null)
    .map(async (origin) => {
      const mirrors = judges.filter(({ stream }) => stream.origin === origin.stream);
      // The last messages have to arrive after no limit refuses them.
      await Promise.all([origin, ...mirrors].map((judge) => judge.lift()));
      const { result, check } = await origin.judge(null);
      const judged = mirrors.map(async (mirror) =>
        result.verdict === 'held' ? (await mirror.judge(check)).result : mirror.unjudged(),
      );
      return [result, ...(await Promise.all(judged))];
    });
  return (await Promise.all(families)).flat();
}

class StreamJudge {
  readonly stream: TestedStream;
  readonly #options: JudgeOptions;
  readonly #recovery: Recovery;
  #obstacle: Obstacle | null = null;

  constructor(stream: TestedStream, options: JudgeOptions) {
    this.stream = stream;
    this.#options = options;
    this.#recovery = new Recovery(stream, options);
  }

  async lift(): Promise<void> {
    this.#obstacle = await this.#recovery.lift();
  }

  /** @param origin  for a mirror. Its origin's messages go on expiring while it catches up. */
  async judge(origin: Check | null): Promise<{ result: StreamResult; check: Check }> {
    const { signal } = this.#options;
    if (origin === null) this.#obstacle ??= await this.#recovery.mark();
    this.#obstacle ??= await this.#recovery.catchUp();
    let reading = await this.#read(origin);
    if (reading.checked.differences.length + reading.failures.length > 0) {
      await passes(CONFIRM_AFTER_MS, signal);
      reading = await this.#read(origin);
    }
    refuseIfEnded(signal);
    const { check, checked, copies } = reading;
    if (copies[0] !== undefined) this.#obstacle ??= await this.#recovery.deliver(copies[0].held);
    const reasons = this.#unlessErased(this.#reasonsOf(reading));
    const evidence = [
      { ...checked.evidence, violations: 0 },
      examined('replicas', copies.length, this.#recovery.servers?.length ?? null),
      examined('stored messages', checked.matched, 1),
      ...this.stream.consumers.map(({ result }) => examined('deliveries', result.delivered, 1)),
    ];
    return { result: this.#result(decide(reasons, evidence), reasons, reading), check };
  }

  unjudged(): StreamResult {
    const text = `it was not checked, because its origin ${this.stream.origin!.name} did not pass`;
    return this.#result('inconclusive', [undecided(text)], null);
  }

  #reasonsOf({ checked, failures }: Reading): Reason[] {
    const { monitor } = this.#options;
    const reasons: Reason[] = checked.differences.map((each) => ({ verdict: 'violated', ...each }));
    const obstacle = this.#obstacle;
    if (obstacle !== null && !monitor.answersEverywhere)
      reasons.push(undecided(`${obstacle.text}, and a server does not answer at all`));
    else if (obstacle !== null)
      reasons.push({
        verdict: ['vanished', 'skipped'].includes(obstacle.symptom) ? 'violated' : 'stalled',
        ...obstacle,
      });
    const doubts = reasons.length + failures.length === 0 ? this.#doubtsOf(checked) : [];
    return [...reasons, ...failures.map(undecided), ...doubts.map(undecided)];
  }

  /** Why a stream in which nothing is wrong does not pass. */
  #doubtsOf({ matched, hasForeignSequences }: Checked): string[] {
    const { publisher, origin } = this.stream;
    if (matched === 0) return ['its limits left no message to compare'];
    const idle = this.stream.consumers.find(({ result }) => result.delivered === 0);
    if (idle !== undefined) return [`its limits left no message for its consumer ${idle.name}`];
    if (origin !== null) return [];
    if (!publisher.hasLoadStored)
      return [`it acknowledged no message of the load: ${publisher.lastError}`];
    return hasForeignSequences ? ['it has used sequences that no published message explains'] : [];
  }

  /** Nothing is promised of a stream after a majority of its copies was erased. */
  #unlessErased(reasons: Reason[]): Reason[] {
    const { config, fewestReplicas } = this.stream;
    const storage = config['storage'] === 'memory' ? 'memory' : 'file';
    const erased = this.#options.monitor.erasedAtOnce(this.stream.name, storage);
    if (reasons.length === 0 || erased <= toleratedOf(fewestReplicas)) return reasons;
    const why = `${counted(erased, 'server')} with a copy lost all ${storage} storage at once`;
    const text = `${why}, which ${counted(fewestReplicas, 'replica')} cannot survive`;
    return [text, ...reasons.map((reason) => reason.text)].map(undecided);
  }

  async #read(origin: Check | null): Promise<Reading> {
    const { monitor } = this.#options;
    const { name, ledger, subjectOf } = this.stream;
    const copies: Copy[] = [];
    const failures: string[] = [];
    for (const server of this.#recovery.servers ?? monitor.copiesOf(name).keys()) {
      try {
        copies.push(await this.#copyOn(server));
      } catch (error) {
        failures.push(`${server} could not be read: ${toErrorData(error).message}`);
      }
    }
    const check: Check = () => {
      const periods = this.stream.periods(Date.now());
      const expected = {
        published: ledger.messages,
        subjectOf,
        periods,
        seen: monitor.fullest(name),
      };
      return checkCopies({ ...expected, origin: origin?.() ?? null }, copies);
    };
    return { check, checked: check(), copies, failures };
  }

  /** Errors: timeout, originRefused. */
  async #copyOn(server: string): Promise<Copy> {
    const { access, monitor } = this.#options;
    const { name: stream, ledger } = this.stream;
    const last = monitor.copiesOf(stream).get(server)?.last;
    if (last === undefined) throw new Error('it does not report its copy');
    const held = new Map<number, Published | null>();
    const request = { stream, replica: server, from: 1, to: last, bytesPerSecond: null };
    for await (const batch of last === 0
      ? []
      : batchesOf(await openConsumerReader(access, request))) {
      for (const stored of messagesOf(batch)) {
        // The server itself writes a marker for a subject whose last message expired.
        if (headerOf(stored.headers, 'Nats-Marker-Reason') !== null) continue;
        const message = ledger.identify(stored.payload);
        const isSame = message !== null && this.stream.subjectOf(message) === subjectOf(stored);
        held.set(stored.seq, isSame ? message : null);
      }
    }
    return { server, held, upTo: this.#requiredUpTo(last) };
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

  #result(verdict: Verdict, reasons: readonly Reason[], reading: Reading | null): StreamResult {
    const { name, origin, traits, ledger, subjectOf } = this.stream;
    const selected = ledger.messages.filter((message) => subjectOf(message) !== null);
    const acknowledged = selected.filter(({ seq }) => seq !== null).length;
    return {
      name,
      origin: origin?.name ?? null,
      traits,
      verdict,
      symptom: reasons.find((reason) => reason.verdict === verdict)?.symptom ?? null,
      reasons: reasons.map(({ text }) => text),
      acknowledged,
      unacknowledged: selected.length - acknowledged,
      servers: reading?.copies.map(({ server }) => server) ?? [],
      matched: reading?.checked.matched ?? 0,
      removedByLimits: reading?.checked.removed ?? 0,
      consumers: this.stream.consumers.map(({ result }) => result),
    };
  }
}

function undecided(text: string): Reason {
  return { verdict: 'inconclusive', symptom: null, text };
}
