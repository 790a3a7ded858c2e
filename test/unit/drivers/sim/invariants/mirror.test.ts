/** The invariants of mirrors, on bad data. */
import { describe, expect, it } from 'vitest';
import type { OriginFrame } from '../../../../../src/core/mirror/types.js';
import { appliedInPlace } from '../../../../../src/drivers/sim/invariants/applied-in-place.js';
import { appliedLag } from '../../../../../src/drivers/sim/invariants/applied-lag.js';
import { asksAgain } from '../../../../../src/drivers/sim/invariants/consumer-retried.js';
import { identityFirst } from '../../../../../src/drivers/sim/invariants/identity-first.js';
import { oneConsumer } from '../../../../../src/drivers/sim/invariants/one-consumer.js';
import { ownNoopFirst } from '../../../../../src/drivers/sim/invariants/own-noop-first.js';
import { ownOpening } from '../../../../../src/drivers/sim/invariants/own-consumer.js';
import { refusalRestores } from '../../../../../src/drivers/sim/invariants/refusal-restores.js';
import { retryPacing } from '../../../../../src/drivers/sim/invariants/retry-pacing.js';
import { skipBatches } from '../../../../../src/drivers/sim/invariants/skip-batches.js';
import { watched, type Finding, type MadeUp } from '../../../../support/sim/watched.js';

const OPENING = { member: 'r1.1', term: 3, generation: 2 };

describe('sim: invariants: mirror: requests', () => {
  const serves = (member: MadeUp, tick: number): Finding =>
    member.at(tick).on('stands', { serving: true });

  it('asks again: a leader without an opening waits longer than gate and jitter', () => {
    const { r1 } = watched(asksAgain);
    const late = 'r1.1 leads and asks for no consumer for 16 ticks, 15 at most';
    expect([serves(r1, 10), serves(r1, 25), serves(r1, 26)]).toEqual([null, null, late]);
    expect([r1.on('stands', { serving: false }), serves(r1, 40)]).toEqual([null, null]);
    r1.on('requested');
    expect(serves(r1, 400)).toBeNull();
    r1.on('closed', { cause: 'mismatch' });
    expect([serves(r1, 415), serves(r1, 416)]).toEqual([null, late]);
    r1.on('condition', { condition: 'blocked' });
    expect(serves(r1, 500)).toBeNull();
    r1.on('condition', { condition: 'running' });
    r1.on('ordered', { type: 'configure', mirror: false });
    expect(serves(r1, 600)).toBeNull();
    r1.on('ordered', { type: 'configure', mirror: true });
    expect([serves(r1, 700), serves(r1, 716)]).toEqual([null, late]);
    r1.on('ordered', { type: 'configure', mirror: false });
    expect([serves(r1.restarts(), 0), serves(r1, 16)]).toEqual([null, late]);
  });

  it('asks again: failed set-ups add up to a backoff, and a successful one ends it', () => {
    const { r1 } = watched(asksAgain);
    const waits = (ticks: number): boolean => {
      r1.at(0).on('closed', { cause: 'createRefused' });
      return serves(r1, ticks) === null && serves(r1, ticks + 1) !== null;
    };
    expect([waits(65), waits(115)]).toEqual([true, true]);
    r1.on('reported', { kind: 'transfer', state: 'started' });
    expect(serves(r1, 999)).toBeNull();
    r1.on('reported', { kind: 'transfer', state: 'abandoned' });
    expect(waits(165)).toBe(true);
    r1.on('propose', { what: 'messages' });
    expect(waits(65)).toBe(true);
    for (let nth = 0; nth < 20; nth++) r1.on('closed', { cause: 'createRefused' });
    expect(waits(615)).toBe(true);
  });

  it.each([
    ['member', 'r1.1 asked again after 1 ms'],
    ['leadership', null],
  ] as const)(
    'retry pacing: two requests within the scaled gate of a %s',
    (gateOf, afterElection) => {
      const { r1, r2 } = watched(retryPacing, { gateOf });
      const asked = (member: MadeUp, atMs: number): Finding => {
        member.on('closed', { cause: 'mismatch' });
        return member.at(atMs).on('requested');
      };
      expect([asked(r1, 1_000), asked(r2, 1_001), asked(r1, 1_080)]).toEqual([null, null, null]);
      expect(asked(r1, 1_159)).toBe('r1.1 asked again after 79 ms');
      r1.becomes('leader', 2);
      expect(asked(r1, 1_160)).toBe(afterElection);
      expect(asked(r1.restarts(), 1_161)).toBeNull();
    },
  );

  it('retry pacing: two requests of one incarnation are in flight', () => {
    const { r1 } = watched(retryPacing);
    expect([r1.on('requested'), r1.restarts().on('requested')]).toEqual([null, null]);
    expect(r1.at(3_000).on('requested')).toBe(
      'r1.1 asked again while a consumer request was in flight',
    );
  });

  it('retry pacing: a request comes before the backoff of failed set-ups is over', () => {
    const { r1 } = watched(retryPacing);
    const failed = (atMs: number): Finding => r1.at(atMs).on('closed', { cause: 'createTimeout' });
    failed(1_000);
    expect(r1.at(1_480).on('requested')).toBeNull();
    failed(2_000);
    expect(r1.at(2_970).on('requested')).toBe(
      'r1.1 asked again 10 ms early after 2 failed set-ups',
    );
    r1.on('opened');
    failed(4_000);
    expect(r1.at(4_480).on('requested')).toBeNull();
    failed(5_000);
    r1.becomes('leader', 2);
    expect(r1.at(5_100).on('requested')).toBeNull();
    failed(6_000);
    r1.on('retry', { inTicks: null });
    expect(r1.at(6_100).on('requested')).toBeNull();
  });

  it('own no-op first: an opening before an entry of the term was applied', () => {
    const { r1 } = watched(ownNoopFirst);
    const asked = (member = r1): Finding => member.on('requested', { opening: OPENING });
    const early = 'r1.1 asked for a consumer in term 3, applied up to entries of ';
    r1.on('apply', { term: 2 });
    expect(asked()).toBe(`${early}2`);
    r1.on('apply', { term: 3 });
    expect([asked(), asked(r1.restarts())]).toEqual([null, `${early}0`]);
    expect(asked(watched(ownNoopFirst, { hasRaft: false }).r1)).toBeNull();
  });

  it('one consumer: two members ask in a term, or the origin serves an older opening', () => {
    const { r1, r2 } = watched(oneConsumer);
    expect(r1.on('requested', { opening: OPENING })).toBeNull();
    expect(r1.on('requested', { opening: { ...OPENING, generation: 3 } })).toBeNull();
    expect(r2.on('requested', { opening: { ...OPENING, member: 'r2.1' } })).toBe(
      'r1.1 and r2.1 both asked for a consumer in term 3',
    );
    for (const opening of [OPENING, { ...OPENING }, { ...OPENING, term: 4, generation: 1 }]) {
      expect(r1.on('served', { opening })).toBeNull();
    }
    expect(r1.on('served', { opening: OPENING })).toBe(
      "the origin serves r1.1's consumer 2 of term 3 although r1.1's consumer 1 of term 4 is newer",
    );
  });

  it('one consumer: an opening is closed without notifying the origin', () => {
    const { r1, r2 } = watched(oneConsumer);
    r1.on('closed', { opening: OPENING });
    expect(r2.on('stands')).toBeNull();
    expect(r1.on('stands')).toBe(
      "the origin was not notified that r1.1's consumer 2 of term 3 is closed",
    );
    r1.on('commanded', { type: 'close' });
    expect(r1.on('stands')).toBeNull();
    r1.on('closed', { opening: OPENING });
    expect(r1.restarts().on('stands')).toBeNull();
  });
});

describe('sim: invariants: mirror: state', () => {
  const standing = { cursor: { seq: 5, deliverySeq: 3 }, lag: 7, storeLast: 4 };
  const refusal = { what: 'skips', first: 6, last: 15, refused: {} } as const;

  it('applied lag: it moves while nothing is applied, or is not a number', () => {
    const { r1 } = watched(appliedLag);
    const lags = (lag: number, openingPhase: 'receiving' | null = 'receiving'): Finding =>
      r1.on('advances', { mirrorStanding: { lag }, openingPhase });
    expect([lags(7), lags(3, null)]).toEqual([null, null]);
    expect(lags(6)).toBe('the lag of r1.1 went from 7 to 6, nothing was applied');
    r1.on('apply');
    expect(lags(2)).toBeNull();
    expect([lags(NaN), lags(-1)]).toEqual(['the lag of r1.1 is NaN', 'the lag of r1.1 is -1']);
  });

  it('identity first: a store moved and knows of no stream', () => {
    const { r1 } = watched(identityFirst);
    expect(r1.on('stands', { store: { lastSeq: 0, identity: null } })).toBeNull();
    expect(r1.on('stands', { store: { lastSeq: 5, identity: {} } })).toBeNull();
    expect(r1.on('stands', { store: { lastSeq: 5, identity: null } })).toBe(
      'r1.1 is at 5 and knows of no stream that it copies',
    );
  });

  it('applied in place: a command lies beyond the last sequence', () => {
    const { r1 } = watched(appliedInPlace);
    expect(r1.on('apply', { index: 9, mismatched: 0 })).toBeNull();
    expect(r1.on('apply', { index: 9, mismatched: 2 })).toBe(
      'r1.1: 2 commands of entry 9 lay beyond the last sequence',
    );
  });

  it('skip batches: more than 10,000, or not one per sequence', () => {
    const skips = (last: number, count: number): Finding =>
      watched(skipBatches).r1.on('propose', { what: 'skips', first: 1, last, count });
    expect(skips(10_000, 10_000)).toBeNull();
    expect(skips(10_001, 10_001)).toBe(
      'a batch of 10001 skips for 1 to 10001, at most 10000 may be proposed',
    );
    expect(skips(10, 9)).toBe('a batch of 9 skips for 1 to 10');
  });

  it('refusal restores: cursor, delivery number or lag is not restored', () => {
    const after = (
      change: Partial<{ seq: number; deliverySeq: number; lag: number; storeLast: number }>,
      cause: 'skipRefused' | 'mismatch' = 'skipRefused',
    ): string | null => {
      const { r1 } = watched(refusalRestores);
      const { storeLast = 4, lag = 7, ...cursor } = change;
      r1.on('advances', { mirrorStanding: { ...standing, storeLast } });
      r1.on('propose', refusal);
      const back = r1.on('rollback', { to: { ...standing.cursor, ...cursor }, lag, cause });
      expect(r1.on('advances', { mirrorStanding: standing })).toBeNull();
      return back;
    };
    const text = (at: string, expected = 'cursor 5, delivery 3, lag 7'): string =>
      `r1.1 stands at ${at} after skips 6..15 was refused, not at ${expected}`;
    expect(after({})).toBeNull();
    expect(after({ seq: 15 })).toBe(text('cursor 15, delivery 3, lag 7'));
    expect(after({ deliverySeq: 4 })).toBe(text('cursor 5, delivery 4, lag 7'));
    expect(after({ lag: 6 })).toBe(text('cursor 5, delivery 3, lag 6'));
    expect(after({ storeLast: 8 })).toBeNull();
    expect(after({ seq: 8, storeLast: 8 }, 'mismatch')).toBeNull();
    expect(after({ storeLast: 8 }, 'mismatch')).toBe(
      text('cursor 5, delivery 3, lag 7', 'cursor 8, delivery 3, lag 7'),
    );
  });

  it('refusal restores: work goes on without a rollback; a restart forgets it', () => {
    const { r1 } = watched(refusalRestores);
    const advances = (): Finding => r1.on('advances', { mirrorStanding: standing });
    expect(r1.on('rollback', { to: standing.cursor, lag: 0, cause: 'mismatch' })).toBeNull();
    for (const restarts of [true, false]) {
      expect(advances()).toBeNull();
      r1.on('propose', refusal);
      if (restarts) r1.restarts();
    }
    expect([advances(), advances()]).toEqual([
      'r1.1 went on after the refusal of skips 6..15',
      null,
    ]);
  });
});

describe('sim: invariants: mirror: own opening', () => {
  const OLDER = { ...OPENING, generation: 1 };
  const ANSWER: OriginFrame = {
    type: 'opened',
    opening: OPENING,
    identity: { name: 'ORDERS', created: 1n },
    startsAfter: 9,
    last: 30,
    pending: 21,
  };
  /** Messages at these sequences, no more of each than its place. */
  function deliveryOf(deliverySeq: number, ...seqs: number[]): OriginFrame {
    const bytes = new Uint8Array(seqs.length * 16);
    const view = new DataView(bytes.buffer);
    seqs.forEach((seq, nth) => {
      view.setUint32(nth * 16, 16, true);
      view.setUint32(nth * 16 + 8, seq - 1, true);
    });
    const { length: count } = seqs;
    return { type: 'deliver', opening: OPENING, deliverySeq, count, pending: 0, bytes };
  }
  function live(...frames: OriginFrame[]): MadeUp {
    const { r1 } = watched(ownOpening);
    r1.on('requested', { opening: OPENING, startSeq: 10 });
    for (const frame of frames) r1.on('takesIn', frame);
    return r1;
  }
  const text = "r1.1's consumer 2 of term 3";

  it('accepts an answer to an older opening, or an answer that starts too early', () => {
    expect(live().on('opened', { startSeq: 10 })).toBe(`${text} was not answered, and is open`);
    const older = live({ ...ANSWER, opening: OLDER });
    expect(older.on('opened', { startSeq: 10 })).toBe(`${text} was not answered, and is open`);
    expect(live(ANSWER).on('opened', { startSeq: 10 })).toBeNull();
    expect(live(ANSWER).on('opened', { startSeq: 9 })).toBe(`${text} asked for 10 and starts at 9`);
  });

  it('messages, skips, identity: not delivered in this opening, or beyond its deliveries', () => {
    const rule = live(ANSWER, deliveryOf(1, 12, 13));
    const proposed = (
      what: 'messages' | 'skips' | 'range' | 'reset' | 'identity',
      first: number,
      last: number,
      of = rule,
    ): string | null => of.on('propose', { what, first, last });
    expect(proposed('messages', 12, 13)).toBeNull();
    expect(proposed('messages', 11, 13)).toBe(`${text} did not bring messages 11..13`);
    expect(proposed('messages', 12, 14)).toBe(`${text} did not bring messages 12..14`);
    expect(proposed('skips', 10, 12)).toBeNull();
    expect(proposed('skips', 10, 13)).toBe(`${text} did not bring skips 10..13`);
    expect(proposed('range', 1, 9, live(ANSWER))).toBeNull();
    expect(proposed('range', 1, 10, live(ANSWER))).toBe(`${text} did not bring range 1..10`);
    expect(proposed('reset', 1, 1, live())).toBe(`${text} did not bring reset 1..1`);
    expect(proposed('identity', 0, 0, live(ANSWER))).toBeNull();
    expect(proposed('identity', 0, 0, live())).toBe(`${text} did not bring identity 0..0`);
    const older = live(ANSWER, { ...deliveryOf(1, 12), opening: OLDER });
    expect(proposed('messages', 12, 12, older)).toBe(`${text} did not bring messages 12..12`);
  });

  it('credit: for a delivery that it has not', () => {
    const rule = live(ANSWER, deliveryOf(4, 12, 13));
    expect(rule.on('commanded', { type: 'credit', opening: OPENING, deliverySeq: 5 })).toBeNull();
    expect(rule.on('commanded', { type: 'credit', opening: OPENING, deliverySeq: 6 })).toBe(
      `${text} has no delivery 6, for which credit is given`,
    );
    expect(rule.on('commanded', { type: 'credit', opening: OLDER, deliverySeq: 6 })).toBeNull();
  });

  it.each([
    ['createRefused', 'refused'],
    ['malformedAnswer', 'opened and no deliver'],
    ['malformedDelivery', 'deliver'],
    ['lostDelivery', 'deliver and no heartbeat'],
    ['blocked', 'deliver'],
    ['diverged', 'opened'],
  ] as const)('it ends as %s and brought no %s', (cause, missing) => {
    const refused: OriginFrame = {
      type: 'refused',
      opening: OPENING,
      error: { code: 'overrun', message: 'no room' },
    };
    expect(live().on('closed', { cause })).toBe(
      `${text} ended as ${cause} and brought no ${missing}`,
    );
    expect(live(ANSWER, refused, deliveryOf(1, 12)).on('closed', { cause })).toBeNull();
    const over = live();
    over.on('closed', { cause: 'silence' });
    expect(over.on('closed', { cause })).toBeNull();
    const anew = live();
    anew.restarts();
    expect(anew.on('closed', { cause })).toBeNull();
  });
});
