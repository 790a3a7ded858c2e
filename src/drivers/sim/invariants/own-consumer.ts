/**
 * Everything that a mirror does in a consumer comes from what the origin sent in the same consumer.
 * Messages that it proposes were delivered in it. A skip ends before one of these messages, or
 * where the origin's response starts. Credit goes up to a delivery number that the consumer has.
 * The consumer starts no earlier than requested, and frames of an older one change nothing.
 * docs/mirror.md, rule 7; the schedule at src/core/mirror/mirror.ts, frame.
 */
import { isSeq } from '../../../base/seq.js';
import type { MirrorCause, Opening, OriginFrame } from '../../../core/mirror/types.js';
import { expectedOf, recordSize, SKIP_BYTES, viewOf } from '../../../core/stream/layout.js';
import { ofLife } from './invariant.js';
import { openingText } from './messages.js';

type FrameType = OriginFrame['type'];

/** The origin's deliveries in a consumer so far. */
interface Brought {
  readonly opening: Opening;
  /** The first sequence that was requested. */
  readonly startSeq: number;
  readonly types: Set<FrameType>;
  /** The sequence before the first that will be delivered. */
  startsAfter: number;
  /** The lowest and the highest delivered sequence, and the highest delivery number. */
  lowest: number;
  highest: number;
  deliverySeq: number;
}

/** A consumer can end for such a cause only if one of these frames arrived in it. */
const NEEDED: Partial<Record<MirrorCause, readonly FrameType[]>> = {
  createRefused: ['refused'],
  malformedAnswer: ['opened', 'deliver'],
  malformedDelivery: ['deliver'],
  lostDelivery: ['deliver', 'heartbeat'],
  blocked: ['deliver'],
  diverged: ['opened'],
};

export const ownOpening = ofLife('own opening', (_, say) => {
  let live: Brought | null = null;
  const blame = (text: string): void => say(`${openingText(live!.opening)} ${text}`);
  return {
    requested({ opening, startSeq }) {
      const nothing = { startsAfter: 0, lowest: Infinity, highest: 0, deliverySeq: 0 };
      live = { opening, startSeq, types: new Set(), ...nothing };
    },
    takesIn(frame) {
      if (live === null || !isSame(frame.opening, live.opening)) return;
      live.types.add(frame.type);
      if (frame.type === 'opened') live.startsAfter = Math.max(live.startsAfter, frame.startsAfter);
      if (frame.type !== 'deliver') return;
      const last = frame.deliverySeq + frame.count - 1;
      if (isSeq(last)) live.deliverySeq = Math.max(live.deliverySeq, last);
      delivered(live, frame.bytes);
    },
    opened({ startSeq }) {
      if (live === null) return;
      if (!live.types.has('opened')) blame('was not answered, and is open');
      if (startSeq < live.startSeq) blame(`asked for ${live.startSeq} and starts at ${startSeq}`);
    },
    closed({ cause }) {
      const needed = cause && NEEDED[cause];
      if (needed?.every((type) => live?.types.has(type) === false)) {
        blame(`ended as ${cause!} and brought no ${needed.join(' and no ')}`);
      }
      live = null;
    },
    propose({ what, first, last }) {
      if (live === null) return;
      const end = Math.max(live.startsAfter, live.highest - 1);
      const isOwn =
        what === 'messages'
          ? first >= live.lowest && last <= live.highest
          : what === 'identity'
            ? live.types.has('opened')
            : last <= end;
      if (!isOwn) blame(`did not bring ${what} ${first}..${last}`);
    },
    commanded(command) {
      if (command.type !== 'credit' || live === null) return;
      if (command.deliverySeq <= live.deliverySeq || !isSame(command.opening, live.opening)) return;
      blame(`has no delivery ${command.deliverySeq}, for which credit is given`);
    },
  };
});

/** Reads the records as far as possible. Malformed records are never proposed. */
function delivered(live: Brought, bytes: Uint8Array): void {
  const view = viewOf(bytes);
  for (let at = 0; at + SKIP_BYTES <= bytes.length; at += Math.max(8, recordSize(view, at))) {
    const seq = expectedOf(view, at) + 1;
    live.lowest = Math.min(live.lowest, seq);
    live.highest = Math.max(live.highest, seq);
  }
}

function isSame(a: Opening, b: Opening): boolean {
  return a.generation === b.generation && a.term === b.term && a.member === b.member;
}
