/**
 * The frames of a consumer decide how far its mirror gets, and why the consumer ends. A mirror that
 * has room rests only when it has come that far and has given credit for it. It reports no correct
 * frame as an error. docs/mirror.md.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Answer } from '../../../core/mirror/create-response.js';
import type { MirrorCause, Opening, OriginFrame } from '../../../core/mirror/types.js';
import type { Replica } from '../../../core/replica/replica.js';
import { expectedOf, FIXED_BYTES, recordSize, viewOf } from '../../../core/stream/layout.js';
import { ofLife, type Run } from './invariant.js';
import { openingText } from './messages.js';

const OF_FRAMES: ReadonlySet<MirrorCause | undefined> = new Set([
  'createRefused',
  'malformedAnswer',
  'malformedDelivery',
  'lostDelivery',
  'blocked',
  'diverged',
] as const);

export const framesFollowed = ofLife('frames followed', ({ run }, say) => {
  let replica: Replica;
  let due: Due | null = null;
  /** The identity that this leadership proposed. */
  let named: Answer['identity'] | null = null;
  const fault = (text: string): void => say(`${openingText(due!.opening)} ${text}`);
  return {
    started: (started) => (replica = started),
    role: () => (named = null),
    requested({ opening, startSeq }) {
      due = new Due(opening, startSeq, run.limits.recordBytesMax);
      if (startSeq !== replica.store.lastSeq + 1)
        fault(`asks for ${startSeq}, not for what is next`);
    },
    takesIn(frame) {
      const { generation, term } = frame.opening;
      if (generation !== due?.opening.generation || term !== due.opening.term) return;
      due.takesIn(frame, replica.store.lastSeq, replica.store.identity ?? named);
    },
    propose({ what, first, last, refused }) {
      if (due === null || refused !== null) return;
      if (what === 'messages') due.accepted(last);
      if (what === 'identity') named = due.answer?.identity ?? null;
      else if (first === due.proposed + 1 && last >= first && last <= due.seq) due.proposed = last;
      else fault(`proposes ${what} ${first}..${last}, and ${due.proposed + 1}..${due.seq} are due`);
    },
    apply: ({ last }) => due?.applied(last),
    commanded(command) {
      if (due === null || command.type !== 'credit') return;
      due.credited = command.deliverySeq;
      due.asksCredit = false;
    },
    closed({ cause }) {
      if (due === null) return;
      const isRight = cause === due.end || (cause === 'lostDelivery' && due.beatShowsLoss !== 'no');
      if (OF_FRAMES.has(cause) && !isRight) fault(`ends as ${cause!}, not as its frames say`);
      due = null;
    },
    worked(_, isWorkLeft) {
      const left = isWorkLeft ? null : (due?.left(replica) ?? null);
      if (left !== null && hasRoom(replica, run)) fault(left);
    },
  };
});

function hasRoom({ log, applied, storeAhead }: Replica, { limits }: Run): boolean {
  if (storeAhead.holdsMirror) return false;
  if (log.lastIndex - applied >= Math.floor(limits.logEntriesMax / 2)) return false;
  return log.status().uncommittedBytes + limits.batchBytesMax <= limits.uncommittedBytesMax;
}

/** Where the frames that were read so far lead. */
class Due {
  readonly opening: Opening;
  answer: Answer | null = null;
  end: MirrorCause | null = null;
  /** `maybe`: a later beat may have replaced that one before it was looked at. */
  beatShowsLoss: 'no' | 'yes' | 'maybe' = 'no';
  seq = 0;
  proposed = 0;
  credited = 0;
  asksCredit = false;
  readonly #startSeq: number;
  readonly #recordBytesMax: number;
  #deliverySeq = 0;
  #lag = 0;
  /** From `first` on, a message's sequence and the number of those behind it add up to `sum`. */
  readonly #stretches: { readonly first: number; readonly sum: number }[] = [];
  readonly #batches: { readonly last: number; readonly behind: number }[] = [];

  constructor(opening: Opening, startSeq: number, recordBytesMax: number) {
    this.opening = opening;
    this.#startSeq = startSeq;
    this.#recordBytesMax = recordBytesMax;
  }

  takesIn(frame: OriginFrame, storeLast: number, copied: Answer['identity'] | null): void {
    if (this.end !== null) return;
    if (this.answer === null) {
      if (frame.type === 'opened') this.end = this.#answered(frame, storeLast, copied);
      else if (frame.type === 'refused') this.end = 'createRefused';
      else if (frame.type === 'deliver') this.end = 'malformedAnswer';
    } else if (frame.type === 'deliver') this.end = this.#delivered(frame);
    else if (frame.type === 'heartbeat') {
      this.asksCredit = this.#deliverySeq > 0;
      if (frame.lastDeliverySeq > this.#deliverySeq) this.beatShowsLoss = 'yes';
      else if (this.beatShowsLoss === 'yes') this.beatShowsLoss = 'maybe';
    }
  }

  accepted(last: number): void {
    while ((this.#stretches[1]?.first ?? Infinity) <= last) this.#stretches.shift();
    this.#batches.push({ last, behind: (this.#stretches[0]?.sum ?? last) - last });
  }

  applied(last: number): void {
    while ((this.#batches[0]?.last ?? Infinity) <= last) this.#lag = this.#batches.shift()!.behind;
  }

  /** The work that a resting mirror has left undone, or null. */
  left({ mirrorStanding: { cursor, lag } }: Replica): string | null {
    const end = this.beatShowsLoss === 'yes' ? 'lostDelivery' : this.end;
    if (end !== null) return `does not end as ${end}`;
    if (this.answer === null) return null;
    if (cursor.seq !== this.seq) return `rests at sequence ${cursor.seq}, not ${this.seq}`;
    const due = this.#deliverySeq;
    if (cursor.deliverySeq !== due) return `rests at delivery ${cursor.deliverySeq}, not ${due}`;
    if (this.credited < due || this.asksCredit) return `gives no credit for delivery ${due}`;
    return lag !== this.#lag ? `has lag ${lag}, not ${this.#lag}` : null;
  }

  #answered(
    answer: Answer,
    storeLast: number,
    copied: Answer['identity'] | null,
  ): MirrorCause | null {
    const { identity, startsAfter, last, pending } = answer;
    const isWhole = [startsAfter, last, pending].every(Number.isSafeInteger);
    if (!isWhole || typeof identity.name !== 'string') return 'malformedAnswer';
    if (last < storeLast || !isDeepStrictEqual(copied ?? identity, identity)) return 'diverged';
    if (startsAfter < this.#startSeq - 1 || startsAfter > last) return 'malformedAnswer';
    this.answer = answer;
    this.proposed = storeLast;
    this.seq = Math.max(storeLast, startsAfter);
    this.#lag = pending;
    return null;
  }

  #delivered({
    bytes,
    count,
    deliverySeq,
    pending,
  }: Extract<OriginFrame, { type: 'deliver' }>): MirrorCause | null {
    const view = viewOf(bytes);
    if (!Number.isSafeInteger(deliverySeq + pending) || !holds(view, count))
      return 'malformedDelivery';
    for (let nth = 0, at = 0; nth < count; nth++, at += recordSize(view, at)) {
      const follows = expectedOf(view, at);
      const isNext = deliverySeq + nth === this.#deliverySeq + 1;
      if (follows < this.seq) {
        if (isNext) this.#deliverySeq++;
        continue;
      }
      if (follows > this.seq && !isNext) return 'lostDelivery';
      this.seq = follows;
      if (recordSize(view, at) > this.#recordBytesMax) return 'blocked';
      this.seq++;
      this.#deliverySeq = deliverySeq + nth;
      const sum = this.seq + pending + count - nth - 1;
      if (sum !== this.#stretches.at(-1)?.sum) this.#stretches.push({ first: this.seq, sum });
    }
    return null;
  }
}

/** Whether exactly this many records fill the view. */
function holds(view: DataView, count: number): boolean {
  let at = 0;
  for (let left = count; left > 0; left--) {
    if (at + FIXED_BYTES > view.byteLength) return false;
    at += recordSize(view, at);
  }
  return at === view.byteLength;
}
