/** Untrue things that the simulator can make members and the origin say, as written in faults. */

/**
 * A falsified view's claim: that another member leads, that the member itself leads, a term that
 * is ahead or behind, that it hears everybody or nobody, a log far ahead, or always its first
 * report.
 */
export const FALSEHOODS = [
  'leader',
  'leads',
  'termAhead',
  'termBehind',
  'hearsAll',
  'hearsNone',
  'log',
  'stale',
] as const;
export type Falsehood = (typeof FALSEHOODS)[number];

/**
 * Faults of an answer. `beforeAsked` and `beyondLast` are well-formed, but have an impossible
 * start. No start lies before the first sequence, so `beforeAsked` waits for a request for a later
 * one.
 */
export const ANSWER_FAULTS = [
  'noIdentity',
  'noStart',
  'noLast',
  'noPending',
  'beforeAsked',
  'beyondLast',
  'tooLarge',
] as const;
export type AnswerFault = (typeof ANSWER_FAULTS)[number];

/**
 * Faults of a delivery: the last byte missing, a count too high by one, no delivery number, no
 * pending.
 */
export const DELIVERY_FAULTS = ['cut', 'count', 'noNumber', 'noPending'] as const;
export type DeliveryFault = (typeof DELIVERY_FAULTS)[number];
