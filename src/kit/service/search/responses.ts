/** The table of what `refusePublish` does to a publish. */
import type { FaultPoint } from './fault-point.js';

interface Response {
  /** In the name of a trial. */
  readonly label: string;
  /** Whether it lasts as long as the outage of a leader. */
  readonly isLong: boolean;
  /**
   * Whether it meets only one message and its retries. If the handler's next publish failed too, a
   * redelivery would repair an error that it has ignored.
   */
  readonly isForOne: boolean;
  /** Which of those get no response at all. */
  readonly unanswered: 'none' | 'first' | 'all';
}

export const RESPONSES: Readonly<Record<NonNullable<FaultPoint['response']>, Response>> = {
  noResponders: { label: '', isLong: false, isForOne: false, unanswered: 'none' },
  error: { label: 'error response', isLong: false, isForOne: true, unanswered: 'none' },
  noLeader: { label: 'no leader', isLong: true, isForOne: false, unanswered: 'first' },
  noQuorum: { label: 'no quorum', isLong: true, isForOne: false, unanswered: 'all' },
  electionEnds: { label: 'only that message', isLong: false, isForOne: true, unanswered: 'none' },
  longElection: {
    label: 'only that message, for long',
    isLong: true,
    isForOne: true,
    unanswered: 'none',
  },
  longNoResponders: { label: 'for long', isLong: true, isForOne: false, unanswered: 'none' },
  dropped: { label: 'dropped', isLong: true, isForOne: true, unanswered: 'all' },
};

export function responseOf({ response = 'noResponders' }: FaultPoint): Response {
  return RESPONSES[response];
}
