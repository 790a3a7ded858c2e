/** The events of a test's cluster in the shape of docs/events.md. */
import { nearest, refusal } from '../../io/usage-errors.js';
import type { ClusterEvent } from '../../run/driver.js';
import { bodyOf, EVENT_SCHEMA, type FaultKinds, type RunEvent } from '../../run/events.js';
import type { ReplicaEvent } from '../../core/replica/types.js';

/** The kinds of events that a running cluster emits. */
export type ClusterEventKind =
  | Exclude<ClusterEvent['kind'], 'replica' | 'due'>
  | ReplicaEvent['kind'];

const KINDS = Object.keys({
  role: true,
  transfer: true,
  propose: true,
  commit: true,
  apply: true,
  opening: true,
  rollback: true,
  retry: true,
  condition: true,
  catchUp: true,
  membership: true,
  member: true,
  progress: true,
  fault: true,
  exit: true,
  violation: true,
  firstDelivery: true,
  handedOut: true,
  note: true,
  late: true,
  harness: true,
} satisfies Record<ClusterEventKind, true>);

/**
 * The events of these kinds in order of time, or all events if no kind is given.
 *
 * Errors: usage, for an unknown kind, which would otherwise give an empty list.
 */
export function runEventsOf(
  events: readonly ClusterEvent[],
  faults: FaultKinds,
  kinds: readonly string[],
): RunEvent[] {
  for (const kind of kinds) {
    if (KINDS.includes(kind)) continue;
    const hint = typeof kind === 'string' ? nearest(kind, KINDS) : '';
    throw refusal('eventsOf', kind, `a kind of event of a cluster (docs/events.md)${hint}`);
  }
  return events
    .flatMap((event): RunEvent[] => {
      const body = bodyOf(event, faults);
      if (body === null || (kinds.length > 0 && !kinds.includes(body.kind))) return [];
      return [{ schema: EVENT_SCHEMA, at: event.atMs, ...body }];
    })
    .sort((one, other) => one.at - other.at);
}
