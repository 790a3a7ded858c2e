/** Questions about a kind of fault, or about one fault, answered by the row of the kind. */
import type { KindFacts } from './kind-facts.js';
import { KINDS } from './kind-rows.js';
import type {
  FaultAction,
  FaultKind,
  LeadingKind,
  LinkAction,
  MemberAction,
  MembershipAction,
  OriginAction,
} from '../types.js';

export const FAULT_KINDS = Object.keys(KINDS) as [FaultKind, ...FaultKind[]];

export function factsOf(kind: FaultKind): KindFacts {
  return KINDS[kind];
}

export function isMemberKind(kind: FaultKind): kind is MemberAction['kind'] {
  const { strikes } = KINDS[kind];
  return strikes === 'leader' || strikes === 'member';
}

export function isMemberAction(action: FaultAction): action is MemberAction {
  return isMemberKind(action.kind);
}

export function isMembershipAction(action: FaultAction): action is MembershipAction {
  return KINDS[action.kind].strikes === 'membership';
}

/** Whether a fault makes a member join or leave. */
export function changesMembers(action: FaultAction): boolean {
  return (
    isMembershipAction(action) ||
    (factsOf(action.kind).losesDisk === true && restartMsOf(action) !== null)
  );
}

export function isLinkAction(action: FaultAction): action is LinkAction {
  return KINDS[action.kind].strikes === 'links';
}

/** Whether any origin can suffer the fault, not only the simulator's. */
export function isOriginAction(action: FaultAction): action is OriginAction {
  const { strikes, only } = factsOf(action.kind);
  return strikes === 'origin' && only === undefined;
}

/** Whether only a leader can suffer it. */
export function isOfLeaders(kind: FaultKind): kind is LeadingKind {
  return KINDS[kind].strikes === 'leader';
}

/** Whether a fault ends its member. The member stays down unless it is restarted. */
export function endsMember(kind: FaultKind): boolean {
  return factsOf(kind).ends !== undefined;
}

/**
 * Whether a fault takes its member away, for a while or permanently. The budget counts such faults.
 */
export function breaksMember({ kind }: FaultAction): boolean {
  return endsMember(kind) || (isMemberKind(kind) && factsOf(kind).holds === true);
}

/** How long after its end a member restarts from its journal; null: it stays down. */
export function restartMsOf(action: FaultAction): number | null {
  return ('restartMs' in action ? action.restartMs : undefined) ?? null;
}

/** How long a fault lasts; 0 if it strikes at once, or a number of times. */
export function durationMs(action: FaultAction): number {
  if ('forMs' in action) return action.forMs;
  return 'dose' in action && 'forMs' in action.dose ? action.dose.forMs : 0;
}

/** How long a fault holds members down or apart, for the budget; 0: it does not. */
export function holdsMs(action: FaultAction): number {
  return factsOf(action.kind).holds === true ? durationMs(action) : 0;
}
