/**
 * Waits after the faults until a stream takes its load again, and its clients are served. Each wait
 * returns what stood in its way; null: nothing did.
 */
import type { LimitFunction } from 'p-limit';
import { getOrInsert, maxOf, pushAll } from '../base/collections.js';
import { LockstepError } from '../base/errors.js';
import { objectOf } from '../base/json.js';
import { counted } from '../base/text.js';
import { passes } from '../io/waits.js';
import { POLL_MS } from '../testbed/monitor.js';
import { FULL_REFUSAL, limitOf } from './config.js';
import type { Entrance, Entrances } from './entrances.js';
import { otherAnswer } from './other-answers.js';
import { SIZE_MIN, type Published } from './ledger.js';
import { RECORD_BYTES_MAX } from './limits.js';
import type { Way } from './publisher.js';
import { Replicas } from './replicas.js';
import { Room } from './room.js';
import { StallWatch, type RecoveryOptions } from './stall-watch.js';
import type { TestedStream } from './stream.js';
import { shareOf, THOUSANDTHS, type Obstacle } from './symptoms.js';
import { CALM_WORK, UNCONFIRMED } from './untested.js';
import { FINAL_AFTER_MS } from './workloads/consumer-checks.js';
import type { TestedConsumer } from './workloads/consumer.js';
import type { WorkloadName } from './workloads/list.js';
import { recorded } from './workloads/load.js';
import type { Client, Seen } from './workloads/workload.js';

/**
 * Messages in a row. A stream that refuses one in 20 takes the first number once in four million
 * attempts. One that refuses one in 100 takes the second once in 20,000.
 */
const SERIES = {
  first: { length: 300, bytesMax: 16 * 2 ** 20 },
  afterRefusal: { length: 1_000, bytesMax: 128 * 2 ** 20 },
};
/** After this many attempts that a stream took in part, one that is shorter than a series proves nothing. */
const PARTLY_TAKEN_MAX = 3;
/** Messages in a row. No more than 25 fit the room that the check of its load leaves. */
const WHILE_FULL = 100;
/** Steps of a workload in a row. One that fails one in 10 takes them once in 200 attempts. */
const STEPS_IN_A_ROW = 50;
/** After a failed step, a series is this many times as long, so that no retry passes by luck. */
const AFTER_FAILED_STEP = 4;
/** Messages in a row for a waiting pull. A consumer that misses one in 5 gets them once in 800 attempts. */
const WAKE_UPS = 30;
/** Rounds of right answers in a row, which a server has to give once it has failed one. */
const ROUNDS_AFTER_FAILURE = 20;

export class Recovery {
  readonly #stream: TestedStream;
  readonly #options: RecoveryOptions;
  readonly #watch: StallWatch;
  readonly replicas: Replicas;
  /** Those of which it never took a message, though its limits had room. */
  readonly #refusedSizes = new Set<number>();
  /** Milliseconds since 1970. */
  readonly beganMs = Date.now();

  constructor(stream: TestedStream, options: RecoveryOptions) {
    this.#stream = stream;
    this.#options = options;
    this.#watch = new StallWatch(stream, options);
    this.replicas = new Replicas(stream, options);
  }

  /** How many of its waits have ended well after a failed attempt. */
  get retried(): number {
    return this.#watch.retried;
  }

  /** Waits until its consumers have finished their work, before an update could repair them. */
  async inspectConsumers(held: Seen['held']): Promise<Obstacle[]> {
    const obstacles = this.#stream.consumers.map((consumer) =>
      this.#watch.until(
        () => consumer.checks.inspect(held),
        () => consumer.progress,
      ),
    );
    return (await Promise.all(obstacles)).filter((each) => each !== null);
  }

  /** Waits until each of these consumers has repeated the message that was open at its update. */
  async redeliveries(consumers: readonly TestedConsumer[]): Promise<Obstacle[]> {
    const obstacles = consumers.map((consumer) =>
      this.#watch.until(() => consumer.probes.stillOpen()),
    );
    return (await Promise.all(obstacles)).filter((each) => each !== null);
  }

  /** Waits until each of these consumers has served a pull that waits. */
  async wake(consumers: readonly TestedConsumer[], inTurn: LimitFunction): Promise<Obstacle[]> {
    const obstacles = consumers.map((consumer) => {
      let attempts = 0;
      const attempt = (): Promise<Obstacle | null> => {
        const inARow = WAKE_UPS * (attempts++ === 0 ? 1 : AFTER_FAILED_STEP);
        return consumer.probes.wake(this.#options.signal, { inARow, inTurn });
      };
      return this.#watch.until(attempt, () => 0);
    });
    return (await Promise.all(obstacles)).filter((each) => each !== null);
  }

  /** Lifts the limits at which it refuses messages. */
  async lift(): Promise<Obstacle | null> {
    const { lifts } = new Room(this.#stream);
    if (lifts === null) return null;
    this.replicas.servers = null;
    return await this.#watch.until(async () => {
      const failure = await this.#stream.update(lifts, this.#options.monitor);
      return failure === null ? null : this.#watch.unavailable(`it takes no update (${failure})`);
    });
  }

  /**
   * Without its limits it may take what it has wrongly refused, so a sample that fits comes first.
   * So does a series, unless that could push evidence out of it or of a copy.
   */
  async loadWithinLimits(): Promise<Obstacle | null> {
    const { admin, signal } = this.#options;
    const { origin, publisher, ledger, isCopied } = this.#stream;
    if (origin !== null) return null;
    const partlyTaken: Obstacle[] = [];
    const attempt = async (): Promise<Obstacle | null> => {
      const [room, from] = [new Room(this.#stream), ledger.messages.length];
      const way: Way = { sizeMax: room.sizeMax, fit: (drafts) => room.fit(drafts, admin) };
      const hasSeries = !room.makesRoom && !isCopied;
      const refused =
        (await publisher.sample(way)) ??
        (hasSeries ? await publisher.series(SERIES.first, way, signal) : null);
      const sent = ledger.messages.slice(from);
      if (refused === null) {
        for (const { size, isRejected } of sent)
          if (isRejected === true) this.#refusedSizes.add(size);
        const isLucky = partlyTaken.length >= PARTLY_TAKEN_MAX && sent.length < SERIES.first.length;
        return isLucky ? { ...partlyTaken.at(-1)!, isFinal: true } : null;
      }
      const what = `a message of ${counted(refused.size, 'byte')} within its limits`;
      const text = `it does not take ${what} (${publisher.lastError})`;
      const obstacle = await this.#watch.unavailable(text, {
        parts: ['limits'],
        amount: shareOf(sent, isUnacknowledged),
      });
      if (sent.some(({ seq }) => seq !== null)) partlyTaken.push(obstacle);
      return obstacle;
    };
    return await this.#watch.until(
      () => this.#watch.orUnavailable(attempt()),
      () => 0,
    );
  }

  /**
   * If it may lack room for some of its load, waits until it has stored or refused as full a row of
   * messages. Their subjects, sizes and entrances take turns.
   */
  async answersWhenFull(entrances: readonly Entrance[] = []): Promise<Obstacle | null> {
    const { origin, publisher } = this.#stream;
    const { sizeMax, mayBeFull } = new Room(this.#stream);
    if (origin !== null || !mayBeFull) return null;
    const sizes = publisher.acceptedSizes.filter((each) => each <= sizeMax);
    const { subjects } = publisher;
    const subjectAt = (at: number): string =>
      subjects[at % (subjects.length + 1)] ?? publisher.nextSubject(true);
    const lacksRoom = async (): Promise<boolean> => {
      const [room, size] = [new Room(this.#stream), maxOf([SIZE_MIN, ...sizes])];
      for (let at = 0; at <= subjects.length; at++)
        if (!(await room.takesNow({ subject: subjectAt(at), size }, this.#options.admin)))
          return true;
      return false;
    };
    const attempt = async (): Promise<Obstacle | null> => {
      if (!(await lacksRoom())) return null;
      for (let at = 0; at < Math.max(WHILE_FULL, subjects.length + 1, sizes.length); at++) {
        const size = sizes[at % sizes.length] ?? SIZE_MIN;
        const connection = entrances[at % entrances.length];
        const { seq } = await publisher.publish(subjectAt(at), size, { connection });
        if (seq !== null || FULL_REFUSAL.test(publisher.lastError)) continue;
        const text = `it neither takes a message nor refuses it as full (${publisher.lastError})`;
        return await this.#watch.unavailable(text, { parts: ['refusals'], amount: THOUSANDTHS });
      }
      return null;
    };
    return await this.#watch.until(
      () => this.#watch.orUnavailable(attempt()),
      () => 0,
    );
  }

  /** The sizes that it has taken only without its limits. Any other cause would have outlasted them. */
  get refusedByLimits(): Obstacle[] {
    const sizes = this.#stream.publisher.acceptedSizes;
    return sizes
      .filter((size) => this.#refusedSizes.has(size))
      .map((size) => {
        const text = `it took no message of ${counted(size, 'byte')} within its limits`;
        const amount = shareOf(sizes, (each) => each === size);
        return { symptom: 'unavailable', amount, parts: ['limits'], text };
      });
  }

  /** False: its limits may refuse a step of its workloads. */
  async hasRoomForSteps(): Promise<boolean> {
    const info = await this.#options.admin.streamInfo(this.#stream.name).catch(() => null);
    return info !== null && new Room(this.#stream).takesSteps(objectOf(info['state']));
  }

  /** Waits until the stream takes any message. To store one without an answer is no progress. */
  open(): Promise<Obstacle | null> {
    return this.#watch.until(() => this.#mark(1));
  }

  /** Waits until each server takes a new connection. */
  newConnections(entrances: Entrances): Promise<Obstacle | null> {
    const attempt = async (): Promise<Obstacle | null> => {
      const refusal = await entrances.refusal();
      const extent = { parts: ['connections'], amount: THOUSANDTHS };
      return refusal === null ? null : await this.#watch.unavailable(refusal, extent);
    };
    return this.#watch.until(attempt, () => 0);
  }

  /** Waits until it takes a sample of its load through each server. */
  async everyEntrance({ clients }: Entrances): Promise<Obstacle | null> {
    const { publisher, ledger } = this.#stream;
    const from = ledger.messages.length;
    const attempt = async (): Promise<Obstacle | null> => {
      for (const [server, { connection }] of clients) {
        if (
          (await publisher.sample({ sizeMax: this.#sizeMax, entrances: [connection] })) !== null
        ) {
          const text = `it does not take its load through ${server} (${publisher.lastError})`;
          return await this.#watch.unavailable(text, {
            parts: ['routes'],
            amount: shareOf(ledger.messages.slice(from), isUnacknowledged),
          });
        }
        clients.delete(server);
      }
      return null;
    };
    return await this.#watch.until(attempt, () => -clients.size);
  }

  /** Waits until each server gives the answers of the run's own connection, which the readings check. */
  answers({ clients }: Entrances): Promise<Obstacle | null> {
    const { name, untested } = this.#stream;
    const [failed, gaps] = [new Set<string>(), new Set<string>()];
    const attempt = async (): Promise<Obstacle | null> => {
      for (const [server, other] of clients) {
        for (let left = failed.has(server) ? ROUNDS_AFTER_FAILURE : 1; left > 0; left--) {
          const wrong = await otherAnswer(name, this.#options.admin, other);
          if (wrong === null) continue;
          const text = `it answers differently through ${server} (${wrong.text})`;
          if (wrong.kind === 'wrongMessage')
            return { symptom: 'changed', amount: 1, parts: ['answers'], isFinal: true, text };
          failed.add(server);
          gaps.add(wrong.kind === 'failure' ? CALM_WORK : UNCONFIRMED);
          return await this.#watch.unavailable(text, { parts: ['answers'], amount: THOUSANDTHS });
        }
        clients.delete(server);
      }
      pushAll(untested, gaps);
      return null;
    };
    return this.#watch.until(attempt, () => -clients.size);
  }

  /** Waits until it takes a sample of its load, with each size and subject. */
  sample(): Promise<Obstacle | null> {
    return this.#untilTaken((sizeMax) => this.#stream.publisher.sample({ sizeMax }));
  }

  /** Waits until it takes a series that is too long for luck. */
  series(entrances: readonly Entrance[] = []): Promise<Obstacle | null> {
    let attempts = 0;
    return this.#untilTaken((sizeMax) => {
      const series = attempts++ === 0 ? SERIES.first : SERIES.afterRefusal;
      return this.#stream.publisher.series(series, { sizeMax, entrances }, this.#options.signal);
    });
  }

  /** Publishes the last messages, which `catchUp` waits for. */
  mark(): Promise<Obstacle | null> {
    return this.#watch.until(
      () => this.#mark(),
      () => 0,
    );
  }

  /** Waits until one more step of each workload succeeds. */
  async steps(): Promise<Obstacle[]> {
    const obstacles = [...this.#stream.workloads].map(([name, { load }]) =>
      this.#untilStepped(name, load, () => 1),
    );
    return (await Promise.all(obstacles)).filter((each) => each !== null);
  }

  /** Waits until a series of steps of each workload succeeds. */
  async stepSeries(leftOut: readonly string[] = []): Promise<Obstacle[]> {
    const working = [...this.#stream.workloads].filter(([name]) => !leftOut.includes(name));
    const obstacles = working.map(([name, { load }]) => {
      const length = load?.inARow ?? STEPS_IN_A_ROW;
      let attempts = 0;
      return this.#untilStepped(name, load, () =>
        attempts++ === 0 ? length : AFTER_FAILED_STEP * length,
      );
    });
    return (await Promise.all(obstacles)).filter((each) => each !== null);
  }

  #untilStepped(
    name: WorkloadName,
    load: Client['load'],
    nextLength: () => number,
  ): Promise<Obstacle | null> {
    const steps = getOrInsert(this.#stream.steps, name, () => []);
    const from = steps.length;
    const attempt = async (): Promise<Obstacle | null> => {
      for (let left = nextLength(); left > 0; left--) {
        const failure = load ? await recorded(load.step, steps) : null;
        if (failure !== null)
          return await this.#watch.unavailable(`${name} fails (${failure})`, {
            parts: [name],
            amount: shareOf(steps.slice(from), ({ hasFailed }) => hasFailed),
          });
      }
      return null;
    };
    return this.#watch.until(attempt, () => 0);
  }

  /** Waits until only final obstacles are left of what its clients find. */
  async audit(seen: Seen, clients = this.#stream.clients): Promise<Obstacle[]> {
    const audits = clients.map(async (client) => {
      let found: Obstacle[] = [];
      const attempt = async (): Promise<Obstacle | null> => {
        const proved = found.filter(({ isFinal }) => isFinal);
        try {
          found = await client.audit(seen);
        } catch (error) {
          if (!(error instanceof LockstepError)) throw error;
          found = [await this.#watch.unavailable(error.message)];
        }
        // A limit may remove the evidence during the wait.
        const isGone = ({ symptom }: Obstacle): boolean =>
          found.every((each) => each.symptom !== symptom);
        found = [...proved.filter(isGone), ...found];
        return found.find(({ isFinal }) => isFinal !== true) ?? null;
      };
      const first = await this.#watch.until(attempt, () => client.progress ?? client.confirmed);
      const at = found.findIndex(({ isFinal }) => isFinal !== true);
      return this.#foundBy(client, first === null ? found : found.with(at, first));
    });
    return (await Promise.all(audits)).flat();
  }

  /** What its clients have proved, where a stream does not work well enough to wait for more. */
  async proofs(seen: Seen, clients = this.#stream.clients): Promise<Obstacle[]> {
    const audits = clients.map(async (client) => {
      const attempt = (): Promise<Obstacle[]> =>
        Promise.resolve(client.audit(seen)).catch((error: unknown) => {
          if (!(error instanceof LockstepError)) throw error;
          return [];
        });
      const found = await attempt();
      if (found.every(({ isFinal }) => isFinal)) return this.#foundBy(client, found);
      await passes(FINAL_AFTER_MS + POLL_MS, this.#options.signal);
      // Settings do not depend on the work that has stalled.
      const wasOutdated = found.some(({ symptom }) => symptom === 'outdated');
      const isProved = ({ isFinal, symptom }: Obstacle): boolean =>
        isFinal === true || (wasOutdated && symptom === 'outdated');
      return this.#foundBy(client, (await attempt()).filter(isProved));
    });
    return (await Promise.all(audits)).flat();
  }

  #foundBy(client: Client, obstacles: Obstacle[]): Obstacle[] {
    const [workload] = [...this.#stream.workloads].find(([, each]) => each === client) ?? [];
    return workload === undefined ? obstacles : obstacles.map((each) => ({ ...each, workload }));
  }

  /** A part of the load that it takes is no progress, since more would follow. */
  #untilTaken(publish: (sizeMax: number) => Promise<Published | null>): Promise<Obstacle | null> {
    const { publisher, ledger } = this.#stream;
    const from = ledger.messages.length;
    const attempt = async (): Promise<Obstacle | null> => {
      const refused = await publish(this.#sizeMax);
      if (refused === null) return null;
      const what = `its load, such as a message of ${counted(refused.size, 'byte')}`;
      const text = `it does not take ${what} (${publisher.lastError})`;
      return await this.#watch.unavailable(text, {
        parts: ['load'],
        amount: shareOf(ledger.messages.slice(from), isUnacknowledged),
      });
    };
    return this.#watch.until(attempt, () => 0);
  }

  get #sizeMax(): number {
    return limitOf(this.#stream.config, 'max_bytes') - RECORD_BYTES_MAX;
  }

  async #mark(subjects?: number): Promise<Obstacle | null> {
    const { publisher } = this.#stream;
    if (await publisher.mark(subjects)) return null;
    return await this.#watch.unavailable(`it takes no messages (${publisher.lastError})`);
  }
}

function isUnacknowledged({ seq }: Published): boolean {
  return seq === null;
}
