/** Each case is what a broken mirror, or a healthy one, reports in one turn. */
import { expect, it } from 'vitest';
import type { ErrorCode } from '../../../../src/base/errors.js';
import type { MirrorCause } from '../../../../src/core/mirror/types.js';
import type { Input, ReplicaEvent } from '../../../../src/core/replica/types.js';
import { MirrorRules } from '../../../../src/run/check/mirror-rules.js';

type Step = (rules: MirrorRules) => void;
type Proposed = Extract<ReplicaEvent, { kind: 'propose' }>;

const opening = { member: 'r1.1', term: 1, generation: 1 } as const;
const event =
  (one: ReplicaEvent): Step =>
  (rules) =>
    rules.reported(one);
const order =
  (input: Input): Step =>
  (rules) =>
    rules.ordered(input);
const requested = event({ kind: 'opening', state: 'requested', opening, startSeq: 6 });
const opened = (startSeq: number): Step =>
  event({ kind: 'opening', state: 'opened', opening, startSeq });
const closed = event({ kind: 'opening', state: 'closed', opening, startSeq: 6 });
const closedAtOrigin: Step = (rules) => rules.commanded({ type: 'close', opening });
const removed = order({ type: 'configure', mirror: false });
const counts = { count: 1, stored: 1, skipped: 0, seen: 0, mismatched: 0 };
const storedSix = event({ kind: 'apply', index: 7, term: 1, ...counts, last: 6, hash: 0n });
const mismatch = [storedSix, propose('messages', 6, 6, 'mismatch')];
const secondRefused = [propose('skips', 6, 10), propose('skips', 11, 15, 'overrun')];

function propose(what: Proposed['what'], first: number, last: number, code?: ErrorCode): Step {
  const refused = code === undefined ? null : { code, message: '' };
  return event({ kind: 'propose', what, term: 1, first, last, count: last - first + 1, refused });
}

function rollback(seq: number): Step {
  const to = { seq, deliverySeq: 0 };
  return event({ kind: 'rollback', cause: 'skipRefused', from: to, to, lag: 0 });
}

function retry(inTicks: number | null, cause: MirrorCause = 'skipRefused', attempt = 0): Step {
  return event({ kind: 'retry', cause, attempt, inTicks });
}

/** The mirror's store ends at 5, and it has a consumer. */
function violationsOf(steps: readonly Step[], batchMax?: number): string[] {
  const found: string[] = [];
  const rules = new MirrorRules((_, text) => found.push(text), batchMax);
  rules.commanded({ type: 'open', opening, startSeq: 6 });
  for (const step of [requested, opened(6), ...steps]) step(rules);
  rules.turnEnded();
  return found;
}

it.each<[string, Step[]]>([
  ['a rollback to before the skip', [...secondRefused, rollback(5), closed, retry(1)]],
  [
    'a deposed leader schedules nothing',
    [propose('skips', 6, 9, 'notLeader'), rollback(5), retry(null)],
  ],
  [
    "the skip to the consumer's start stays",
    [
      opened(11),
      propose('skips', 6, 10),
      propose('messages', 11, 11, 'overrun'),
      rollback(10),
      retry(1),
    ],
  ],
  ['a mismatch moves the cursor', [...mismatch, rollback(6), closed, retry(1, 'mismatch')]],
  [
    'a fault hides the mismatch',
    [order({ type: 'storeAhead', isHidden: true }), ...mismatch, propose('messages', 6, 6)],
  ],
  ['a removed mirror closes its consumer', [removed, closed, closedAtOrigin]],
  [
    'a restored mirror requests one',
    [removed, closed, closedAtOrigin, order({ type: 'configure', mirror: true }), requested],
  ],
  ['a batch of 10,000', [propose('skips', 6, 10_005)]],
])('%s -> no violation', (_, steps) => {
  expect(violationsOf(steps)).toEqual([]);
});

it.each<[string, Step[]]>([
  ['without a rollback after skips 11..15', [...secondRefused, propose('skips', 11, 15)]],
  [
    'cursor at 10 after skips 11..15 was refused, not at 5',
    [...secondRefused, rollback(10), retry(1)],
  ],
  ['without a retry', [...secondRefused, rollback(5), closed]],
  ['without a retry', [...secondRefused, rollback(5), closed, retry(null)]],
  ['without a rollback after messages 6..6', mismatch],
  ['without a rollback after messages 6..6', [...mismatch, propose('messages', 6, 6)]],
  ['cursor at 5 after messages 6..6 was refused, not at 6', [...mismatch, rollback(5), retry(1)]],
  ['backs off', [...mismatch, rollback(6), retry(1, 'mismatch', 1)]],
  ['did not close its consumer', [removed]],
  ['did not close its consumer', [removed, closed]],
  ['requested a consumer while', [removed, closed, closedAtOrigin, requested]],
  ['proposed skips 6..9 while', [removed, closed, closedAtOrigin, propose('skips', 6, 9)]],
  ['10001 commands in one batch (limit 10000)', [propose('skips', 6, 10_006)]],
])('a broken mirror -> %s', (text, steps) => {
  expect(violationsOf(steps)).toEqual([expect.stringContaining(text)]);
});

it('a run with another batch size has that limit', () => {
  expect(violationsOf([propose('skips', 6, 13)], 7)).toEqual([expect.stringContaining('limit 7')]);
});

it('a hiding fault excuses one mismatch only', () => {
  const hidden = [
    order({ type: 'storeAhead', isHidden: true }),
    ...mismatch,
    propose('messages', 6, 6),
  ];
  expect(violationsOf([...hidden, closed, requested, ...mismatch])).toHaveLength(1);
});
