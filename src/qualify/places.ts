/**
 * Records what each reader gets under each sequence of a stream. The content of a sequence must never
 * change, and a message must have only one sequence. Times are milliseconds since 1970.
 */
import { maxOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import type { Published } from './ledger.js';
import { proven, type Obstacle, type Symptom } from './symptoms.js';

/** The symptoms that the check of the copies gives for the same contradiction. */
const ALSO_SHOWS_AS: Partial<Record<Symptom, Symptom>> = {
  shifted: 'duplicated',
  changed: 'diverged',
};
const BESIDE_PLACES = ['headers', 'timestamps', 'bytes', 'order'];
/** Two messages in each other's place contradict two reads. More than that is damage of its own. */
const READS_PER_FINDING = 2;

/** A message, or the subject of a delete marker. */
type Content = Published | string;

interface Read {
  readonly seq: number;
  readonly content: Content;
  readonly firstMs: number;
  lastMs: number;
}

/** The sequences of two answers that contradict each other. */
interface Pair {
  readonly seq: number;
  readonly other: number;
}

/** Both can be true only if the stream forgot the first one between these times. */
interface Conflict extends Pair {
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface PlaceRules {
  /** The sequences that acknowledgements have named; null: it gives its messages new ones. */
  readonly acknowledged: ReadonlySet<number> | null;
  /** Whether its only copy can have lost its latest messages between two times. */
  readonly mayForget: (fromMs: number, untilMs: number) => boolean;
}

export class Places {
  readonly #rules: PlaceRules;
  /** Both have the latest read. */
  readonly #bySeq = new Map<number, Read>();
  readonly #byMessage = new Map<Published, Read>();
  readonly #replaced: Conflict[] = [];
  readonly #moved: Conflict[] = [];

  constructor(rules: PlaceRules) {
    this.#rules = rules;
  }

  /** The sequence under which it was read last; null: it was not read. */
  seqOf(message: Published): number | null {
    return this.#byMessage.get(message)?.seq ?? null;
  }

  note(seq: number, content: Content, atMs: number): void {
    const conflictWith = ({ seq: other, lastMs }: Read): Conflict => {
      return { seq, other, fromMs: lastMs, untilMs: atMs };
    };
    const known = this.#bySeq.get(seq);
    const read = known?.content === content ? known : { seq, content, firstMs: atMs, lastMs: atMs };
    if (known !== undefined && known !== read) this.#replaced.push(conflictWith(known));
    this.#bySeq.set(seq, read);
    if (typeof content !== 'string') {
      const earlier = this.#byMessage.get(content);
      if (earlier !== undefined && earlier.seq !== seq) this.#moved.push(conflictWith(earlier));
      this.#byMessage.set(content, read);
    }
    read.lastMs = atMs;
  }

  /** @param mayCopyAgain  whether it can have fetched a message from its source again between two times */
  conflicts(mayCopyAgain: PlaceRules['mayForget']): Obstacle[] {
    const { acknowledged, mayForget } = this.#rules;
    const isUnexplained = ({ fromMs, untilMs }: Conflict): boolean => !mayForget(fromMs, untilMs);
    const moved: Pair[] = this.#moved.filter(
      (each) => isUnexplained(each) && !mayCopyAgain(each.fromMs, each.untilMs),
    );
    const replaced: Pair[] = this.#replaced.filter(isUnexplained);
    // An acknowledgement may come after the read. No message is sent twice, so no crash moves one.
    for (const { seq, content, lastMs } of acknowledged === null ? [] : this.#bySeq.values()) {
      const own = typeof content === 'string' ? null : content.seq;
      if (own !== null && own !== seq) moved.push({ seq, other: own });
      if (own === null && acknowledged?.has(seq) === true && !mayForget(lastMs, Infinity))
        replaced.push({ seq, other: seq });
    }
    return [
      ...proven('shifted', 'reads', distinct(moved), ({ seq, other }, amount) => {
        const example = `the first as ${grouped(other)} and as ${grouped(seq)}`;
        return `it gave out ${counted(amount, 'message')} under two sequences, ${example}`;
      }),
      ...proven('changed', 'reads', distinct(replaced), ({ seq }, amount) => {
        return `it gave out different messages under ${counted(amount, 'sequence')}, the first is ${grouped(seq)}`;
      }),
    ];
  }

  /**
   * Finds the reads whose sequence is higher than any replica has reached.
   *
   * @param dueMs  the replicas have caught up since then
   */
  beyond(last: number, dueMs: number): Obstacle[] {
    const { acknowledged, mayForget } = this.#rules;
    // The check of the copies reports the loss of an acknowledged message.
    const early = [...this.#bySeq.values()].filter(
      ({ seq, firstMs }) =>
        seq > last &&
        firstMs < dueMs &&
        acknowledged?.has(seq) !== true &&
        !mayForget(firstMs, dueMs),
    );
    return proven('changed', 'unreached sequences', early, ({ seq }, amount) => {
      return `it gave out ${counted(amount, 'sequence')} that it has not reached, the first is ${grouped(seq)}`;
    });
  }
}

/** Wrong content contradicts earlier reads too, and is reported only once. */
export function isExplained(
  { symptom, amount }: Pick<Obstacle, 'symptom' | 'amount'>,
  known: readonly (Pick<Obstacle, 'symptom' | 'amount'> & Partial<Pick<Obstacle, 'parts'>>)[],
): boolean {
  const alike = known.filter(
    (each) => [symptom, ALSO_SHOWS_AS[symptom]].includes(each.symptom) && !leavesPlaces(each),
  );
  return amount <= READS_PER_FINDING * maxOf([0, ...alike.map((each) => each.amount)]);
}

/** Whether a finding says nothing about which message has which sequence. */
export function leavesPlaces({ parts = [] }: Partial<Pick<Obstacle, 'parts'>>): boolean {
  return parts.length > 0 && parts.every((part) => BESIDE_PLACES.includes(part));
}

function distinct(pairs: readonly Pair[]): Pair[] {
  return [...new Map(pairs.map((each) => [each.seq, each])).values()];
}
