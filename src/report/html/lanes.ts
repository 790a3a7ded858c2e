/** The lane of each replica: its roles, how far its store and its log came. */
import { textOf, type Json } from '../../base/json.js';
import type { BucketSeries, TimeAxis } from './buckets.js';
import { numberOf } from './fields.js';
import type { Lane, LaneRole, Span } from './types.js';

/** Roles of one lane that are drawn each by itself; beyond it short ones are drawn as one. */
const SPANS_MAX = 500;

interface Turn {
  readonly atMs: number;
  readonly role: LaneRole;
  readonly term: number;
}

const later = <T>(_earlier: T, value: T): T => value;
const sum = (a: number, b: number): number => a + b;

export class LaneBuilder {
  readonly slot: string;
  readonly #axis: TimeAxis;
  readonly #turns: Turn[] = [];
  readonly #last: BucketSeries<number>;
  readonly #messages: BucketSeries<number>;
  readonly #committed: BucketSeries<number>;
  readonly #applied: BucketSeries<number>;
  /** Messages that the present life of the store was seen to hold. */
  #held = 0;
  #what: Lane['what'] = 'replica';

  constructor(slot: string, axis: TimeAxis) {
    this.slot = slot;
    this.#axis = axis;
    this.#last = axis.series(later);
    this.#messages = axis.series(sum);
    this.#committed = axis.series(later);
    this.#applied = axis.series(later);
  }

  role(atMs: number, event: Json): void {
    const role = textOf(event['role']) as LaneRole;
    this.#turn({ atMs, role, term: numberOf(event, 'term') });
  }

  process(atMs: number, event: Json): void {
    this.#what = textOf(event['what']) === 'service' ? 'service' : 'server';
    this.#turn({ atMs, role: textOf(event['state']) as LaneRole, term: 0 });
  }

  ended(atMs: number): void {
    this.#turn({ atMs, role: 'ended', term: this.#turns.at(-1)?.term ?? 0 });
    this.#held = 0;
  }

  progress(atMs: number, event: Json): void {
    const bucket = this.#axis.at(atMs);
    const messages = numberOf(event, 'messages');
    this.#last.add(bucket, numberOf(event, 'last'));
    this.#messages.add(bucket, Math.max(0, messages - this.#held));
    this.#held = messages;
  }

  /** When its store last passed this sequence, to the end of a bucket; null: it never did. */
  passedAt(seq: number): number | null {
    const { used, widthMs } = this.#axis;
    let passed: number | null = null;
    let before = 0;
    for (let bucket = 0; bucket < used; bucket++) {
      const last = this.#last.get(bucket) ?? before;
      if (last >= seq && before < seq) passed = (bucket + 1) * widthMs;
      before = last;
    }
    return passed;
  }

  committed(atMs: number, event: Json): void {
    this.#committed.add(this.#axis.at(atMs), numberOf(event, 'index'));
  }

  applied(atMs: number, event: Json): void {
    this.#applied.add(this.#axis.at(atMs), numberOf(event, 'index'));
  }

  lane(toMs: number, originMs: number): Lane {
    const { used } = this.#axis;
    const buckets = this.#what === 'replica' ? used : 0;
    const messages = Array.from({ length: buckets }, (_, at) => this.#messages.get(at) ?? 0);
    return {
      slot: this.slot,
      what: this.#what,
      spans: this.#spans(toMs).map((span) => ({
        ...span,
        fromMs: span.fromMs - originMs,
        toMs: span.toMs - originMs,
      })),
      last: held(this.#last, used),
      messages,
      committed: held(this.#committed, used),
      applied: held(this.#applied, used),
    };
  }

  /** Reports of several threads may come out of order by a little. */
  #turn(turn: Turn): void {
    let at = this.#turns.length;
    while (at > 0 && this.#turns[at - 1]!.atMs > turn.atMs) at--;
    this.#turns.splice(at, 0, turn);
  }

  #spans(toMs: number): Span[] {
    const turns = this.#turns;
    const spans = turns.map(({ atMs, role, term }, at) => {
      return { fromMs: atMs, toMs: turns[at + 1]?.atMs ?? toMs, role, term, count: 1 };
    });
    for (let widthMs = this.#axis.widthMs; spans.length > SPANS_MAX; widthMs *= 2) {
      mergeShort(spans, widthMs);
    }
    return spans;
  }
}

/** Neighbours that together are shorter than `widthMs` become one span. */
function mergeShort(spans: Span[], widthMs: number): void {
  let kept = 0;
  for (const span of spans.splice(0)) {
    const before = spans[kept - 1];
    if (before === undefined || span.toMs - before.fromMs >= widthMs) {
      spans.push(span);
      kept++;
      continue;
    }
    const count = before.count + span.count;
    spans[kept - 1] = { ...span, fromMs: before.fromMs, role: 'changes', count };
  }
}

/** A value holds until the next one; empty when there is none at all. */
function held(series: BucketSeries<number>, used: number): (number | null)[] {
  let value: number | null = null;
  const values = Array.from({ length: used }, (_, at) => (value = series.get(at) ?? value));
  return value === null ? [] : values;
}
