/** Why a reading of a stream decides less than it should. */
import { sumOf } from '../base/collections.js';
import { toleratedOf } from '../base/membership.js';
import { counted, groupedRange } from '../base/text.js';
import type { Checked } from './check.js';
import { isInMemory, isQueue, writesLate } from './config.js';
import { leavesPlaces } from './places.js';
import type { JudgeOptions, Reading } from './stream-copies.js';
import { undecided, type Reason } from './stream-result.js';
import type { TestedStream } from './stream.js';

/** These explain sequences that the ledger does not have. */
const MOVE_SEQUENCES: readonly Reason['symptom'][] = [
  'shifted',
  'duplicated',
  'changed',
  'misreported',
  'vanished',
];

export class Doubts {
  readonly #stream: TestedStream;
  readonly #options: JudgeOptions;

  constructor(stream: TestedStream, options: JudgeOptions) {
    this.#stream = stream;
    this.#options = options;
  }

  /** @param isOpen  whether it takes messages */
  beside(
    found: readonly Reason[],
    { checked, failures }: Pick<Reading, 'checked' | 'failures'>,
    isOpen: boolean,
  ): string[] {
    if (found.length + failures.length === 0) return this.#withoutFinding(checked, isOpen);
    const mayExplain = failures.length > 0 || found.some(movesSequences);
    return [
      ...failures,
      ...this.#refusedSizes(isOpen),
      ...(mayExplain ? [] : this.#foreign(checked)),
    ];
  }

  /** A mirror that only skips reaches the end of its origin too. */
  get withoutNewMessage(): string[] {
    const { origin, sizes } = this.#stream;
    const { overMs } = this.#options.disturbances;
    return origin === null || [...sizes.keys()].some(({ sentMs }) => sentMs > overMs)
      ? []
      : ['it gave back no message from after the faults, so it may only be skipping them'];
  }

  /** Why a stream in which nothing is wrong does not pass. */
  #withoutFinding(checked: Checked, isOpen: boolean): string[] {
    const { publisher, origin, workloads } = this.#stream;
    if (this.compared(checked) === 0) return ['its limits left no message to compare'];
    const [idle] = [...workloads].find(([, { confirmed }]) => confirmed === 0) ?? [];
    if (idle !== undefined) return [`the servers confirmed no operation of ${idle}`];
    if (origin !== null) return [];
    if (publisher.loadStoredMs === null)
      return [`it acknowledged no message of the load: ${publisher.lastError}`];
    const never = this.#refusedSizes(isOpen);
    return never.length > 0 ? never : this.#foreign(checked);
  }

  #foreign({ foreign }: Checked): string[] {
    return foreign
      .slice(0, this.#stream.origin === null ? 1 : 0)
      .map(
        (range) =>
          `it has used sequences that no published message explains: ${groupedRange(range)}`,
      );
  }

  /** The messages of a queue are compared when they are delivered, short-lived ones when they come. */
  compared({ matched }: Checked): number {
    const { config, consumers, watch } = this.#stream;
    if (isQueue(config))
      return matched + sumOf(consumers, ({ worker }) => worker.deliveries.messages);
    const { overMs } = this.#options.disturbances;
    return (
      matched + [...watch.strays.values()].filter((each) => each && each.sentMs > overMs).length
    );
  }

  #refusedSizes(isOpen: boolean): string[] {
    const { publisher, origin } = this.#stream;
    if (origin !== null || !isOpen) return [];
    return publisher.neverAccepted.map(
      ([size, reason]) => `it acknowledged no message of ${counted(size, 'byte')}: ${reason}`,
    );
  }

  /** Nothing is promised of a stream after a majority of its copies was erased. */
  unlessErased(reasons: Reason[]): Reason[] {
    const { confirmed: config, fewestReplicas } = this.#stream.revisions;
    const storage = isInMemory(config) ? 'memory' : writesLate(config) ? 'buffer' : 'file';
    const erased = this.#options.monitor.erasedAtOnce(this.#stream.name, storage);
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
}

/** What happens to a consumer, or to a stream that `lifecycle` has created, takes no sequence. */
function movesSequences(reason: Reason): boolean {
  const isOwn =
    reason.symptom !== null && reason.consumer === null && reason.workload !== 'lifecycle';
  return isOwn && MOVE_SEQUENCES.includes(reason.symptom) && !leavesPlaces(reason);
}
