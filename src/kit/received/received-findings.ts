/**
 * Findings against a service that received messages: all are counted, the first few put in words.
 */
import { inOneLine } from '../../base/one-line.js';
import { suspectNear, type FaultMark, type Suspect } from './fault-marks.js';

export type ReceivedKind = 'lost' | 'duplicated' | 'reordered' | 'corrupt' | 'phantom';

export interface ReceivedReport {
  readonly counts: Readonly<Record<'ok' | ReceivedKind, number>>;
  /** The first few of each kind: one line for each run of neighbours. */
  readonly named: readonly string[];
  /** Those lines that name sequences. */
  readonly suspects: readonly Suspect[];
  /** The first few messages that could not be compared, since one side has no body. */
  readonly unknown: readonly string[];
  /** How many received messages could not be compared. */
  readonly uncompared: number;
}

const NAMED_OF_A_KIND = 5;

/** One message that was published. */
export interface Expected {
  readonly name: string;
  readonly order: number;
  /** Null: the message has only an id. */
  readonly seq: number | null;
  /** Digests of the subjects that the message may have; empty: unknown. */
  readonly subjects: bigint[];
  /** Bodies that the message may have; empty: nobody kept any. */
  readonly bodies: bigint[];
  /** The message may also be missing: a mirror consumer skipped it, or it is a sentinel. */
  readonly isOptional: boolean;
  seen: boolean;
}

/** Neighbouring messages that were all lost, or all received again one after the other. */
interface FoundRun {
  readonly kind: 'lost' | 'duplicated';
  readonly first: Expected;
  last: Expected;
  count: number;
  /** Position of the first one in the received messages; null: it was never received. */
  readonly at: number | null;
}

type Line = Suspect | Pick<Suspect, 'text'>;

export class Findings {
  readonly #faults: readonly FaultMark[];
  readonly #counts = { lost: 0, duplicated: 0, reordered: 0, corrupt: 0, phantom: 0 };
  readonly #named: (Line | FoundRun)[] = [];
  readonly #unknown: string[] = [];
  readonly #runs = { lost: 0, duplicated: 0 };
  #run: FoundRun | null = null;
  #uncompared = 0;

  constructor(faults: readonly FaultMark[]) {
    this.#faults = faults;
  }

  unknown(text: string): void {
    if (++this.#uncompared <= NAMED_OF_A_KIND) this.#unknown.push(inOneLine(text));
  }

  add(kind: ReceivedKind, text: string, seq: number | null = null): void {
    this.#counts[kind]++;
    if (this.#counts[kind] > NAMED_OF_A_KIND) return;
    const line = `${kind}: ${text}`;
    this.#named.push(
      seq === null ? { text: line } : suspectNear([], { first: seq, last: seq }, line),
    );
  }

  /** Extends the last run if the message is the next one in it. */
  addRun(kind: FoundRun['kind'], entry: Expected, at: number | null): void {
    this.#counts[kind]++;
    const run = this.#run;
    if (run?.kind === kind && run.last.order + 1 === entry.order) {
      run.last = entry;
      run.count++;
      return;
    }
    this.#run = { kind, first: entry, last: entry, count: 1, at };
    if (++this.#runs[kind] <= NAMED_OF_A_KIND) this.#named.push(this.#run);
  }

  report(ok: number): ReceivedReport {
    const lines = this.#named.map((found) => ('kind' in found ? this.#lineOf(found) : found));
    return {
      counts: { ok, ...this.#counts },
      named: lines.map(({ text }) => inOneLine(text)),
      suspects: lines.filter((line) => 'range' in line),
      unknown: this.#unknown,
      uncompared: this.#uncompared,
    };
  }

  #lineOf({ kind, first, last, count, at }: FoundRun): Line {
    const isOne = first === last;
    const names = isOne ? first.name : `${first.name} to ${last.name.replace(/^(seq|id) /, '')}`;
    const what = kind === 'lost' ? `${names} never came` : `received[${at}]: ${names} came again`;
    const many = isOne ? '' : ` (${count} messages)`;
    const text = `${kind}: ${what}${many}`;
    return first.seq === null
      ? { text }
      : suspectNear(this.#faults, { first: first.seq, last: last.seq! }, text);
  }
}
