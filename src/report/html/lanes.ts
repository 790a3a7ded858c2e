/** The lane of each replica: its roles, how far its store and its log came. */
import { textOf, type Json } from '../../base/json.js';
import type { BucketSeries, TimeAxis } from './buckets.js';
import { numberOf } from './fields.js';
import type { Interval, Lane, LaneRole, Span } from './types.js';

/** Roles of one lane that are drawn each by itself; beyond it short ones are drawn as one. */
const SPANS_MAX = 500;

/** A change of one aspect of a lane's state. */
interface Change {
  readonly atMs: number;
  readonly role?: LaneRole;
  readonly term?: number;
  readonly membership?: 'learner' | 'voter' | 'absent';
  readonly frozenBy?: Interval;
  readonly thawedFrom?: Interval;
}

const later = <T>(_earlier: T, value: T): T => value;
const sum = (a: number, b: number): number => a + b;

export class LaneBuilder {
  readonly slot: string;
  readonly #axis: TimeAxis;
  readonly #changes: Change[] = [];
  readonly #last: BucketSeries<number>;
  readonly #messages: BucketSeries<number>;
  readonly #committed: BucketSeries<number>;
  readonly #applied: BucketSeries<number>;
  /** Messages that the present life of the store was seen to hold. */
  #held = 0;
  /** The member that joined last. It may replace an earlier one with the same name. */
  #joined: string | null = null;
  /** When it was killed, until its exit is reported. */
  #killedMs: number | null = null;
  #what: Lane['what'] = 'replica';

  constructor(slot: string, axis: TimeAxis) {
    this.slot = slot;
    this.#axis = axis;
    this.#last = axis.series(later);
    this.#messages = axis.series(sum);
    this.#committed = axis.series(later);
    this.#applied = axis.series(later);
  }

  addRole(atMs: number, event: Json): void {
    this.#killedMs = null;
    const role = textOf(event['role']) as LaneRole;
    this.#changes.push({ atMs, role, term: numberOf(event, 'term') });
  }

  addProcessState(atMs: number, event: Json): void {
    this.#what = textOf(event['what']) === 'service' ? 'service' : 'server';
    this.#changes.push({ atMs, role: textOf(event['state']) as LaneRole, term: 0 });
  }

  addMemberChange(atMs: number, event: Json): void {
    const [member, state] = [textOf(event['member']), textOf(event['state'])];
    if (state === 'joined') {
      if (this.#changes.length === 0) this.#changes.push({ atMs: 0, membership: 'absent' });
      this.#joined = member;
      this.#changes.push({ atMs, membership: 'learner' });
    } else if ((state === 'voter' || state === 'removed') && member === (this.#joined ?? member)) {
      this.#changes.push({ atMs, membership: state === 'voter' ? 'voter' : 'absent' });
    }
  }

  addKill(atMs: number): void {
    this.#killedMs = atMs;
  }

  /** A killed thread stops at once, but may exit after the next leader was elected. */
  addExit(atMs: number): void {
    this.#changes.push({ atMs: this.#killedMs ?? atMs, role: 'ended' });
    this.#held = 0;
    this.#killedMs = null;
  }

  addProgress(atMs: number, event: Json): void {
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

  addCommit(atMs: number, event: Json): void {
    this.#committed.add(this.#axis.at(atMs), numberOf(event, 'index'));
  }

  addApply(atMs: number, event: Json): void {
    this.#applied.add(this.#axis.at(atMs), numberOf(event, 'index'));
  }

  /** @param freezes  in milliseconds since `originMs`, like the times of the lane */
  build(toMs: number, originMs: number, freezes: readonly Interval[]): Lane {
    const { used } = this.#axis;
    const buckets = this.#what === 'replica' ? used : 0;
    const messages = Array.from({ length: buckets }, (_, at) => this.#messages.get(at) ?? 0);
    return {
      slot: this.slot,
      what: this.#what,
      spans: this.#spans(toMs, originMs, freezes),
      last: carriedForward(this.#last, used),
      messages,
      committed: carriedForward(this.#committed, used),
      applied: carriedForward(this.#applied, used),
    };
  }

  #spans(toMs: number, originMs: number, freezes: readonly Interval[]): Span[] {
    const changes: Change[] = this.#changes.map((change) => ({
      ...change,
      atMs: change.atMs - originMs,
    }));
    for (const freeze of freezes) {
      changes.push(
        { atMs: freeze.fromMs, frozenBy: freeze },
        { atMs: freeze.toMs, thawedFrom: freeze },
      );
    }
    // Events of several threads may be slightly out of order.
    const spans = spansOf(
      changes.sort((one, other) => one.atMs - other.atMs),
      toMs - originMs,
    );
    for (let widthMs = this.#axis.widthMs; spans.length > SPANS_MAX; widthMs *= 2) {
      mergeShort(spans, widthMs);
    }
    return spans;
  }
}

function spansOf(changes: readonly Change[], endMs: number): Span[] {
  const freezes = new Set<Interval>();
  let state: Required<Pick<Change, 'role' | 'term' | 'membership'>> = {
    role: 'unknown',
    term: 0,
    membership: 'voter',
  };
  return changes.map(({ atMs, frozenBy, thawedFrom, ...change }, at) => {
    state = { ...state, ...change };
    if (frozenBy !== undefined) freezes.add(frozenBy);
    if (thawedFrom !== undefined) freezes.delete(thawedFrom);
    if (state.role === 'ended') freezes.clear();
    const { term, membership } = state;
    const isLearner = membership === 'learner' && ['follower', 'unknown'].includes(state.role);
    const role = isLearner || membership === 'absent' ? (membership as LaneRole) : state.role;
    return {
      fromMs: atMs,
      toMs: changes[at + 1]?.atMs ?? endMs,
      role,
      term,
      isFrozen: freezes.size > 0,
      count: 1,
    };
  });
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
function carriedForward(series: BucketSeries<number>, used: number): (number | null)[] {
  let value: number | null = null;
  const values = Array.from({ length: used }, (_, at) => (value = series.get(at) ?? value));
  return value === null ? [] : values;
}
