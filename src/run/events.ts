/**
 * The event stream of a run on any driver: one JSON object per line, schema 1. docs/events.md
 * explains each field. Times are milliseconds of the driver's clock, real or virtual.
 */
import { listText, packed, type Gapped } from '../base/packed-gaps.js';
import { Secret } from '../base/secret.js';
import type { Member, Slot } from '../base/member.js';
import type { ServerSummary } from '../base/server-summary.js';
import type { ReplicaEvent } from '../core/replica/types.js';
import type { ClusterEvent, MemberChange } from './driver.js';
import type { DriverName, Plan } from '../scenario/types.js';
import type { Blamed } from './blame.js';
import type { Reason, RunSummary } from './types.js';

export const EVENT_SCHEMA = 1;

/** A replica's event with its slot, and its member if the driver knows it. */
export type MemberEvent = ReplicaEvent & { readonly slot: Slot; readonly member?: Member };

/** A server or a service started, got ready or ended. */
export interface ProcessEvent {
  readonly kind: 'process';
  readonly slot: string;
  readonly what: 'server' | 'service';
  readonly state: 'starting' | 'ready' | 'ended';
  readonly reason?: string;
}

/** An event with its time, in milliseconds since the run or the test began. */
export interface TimedEvent {
  readonly atMs: number;
  readonly body: RunEventBody;
}

export type RunEventBody =
  | MemberEvent
  | Omit<MemberChange, 'atMs'>
  /** The first event of a run. */
  | {
      readonly kind: 'run';
      readonly name: string;
      readonly driver: DriverName;
      readonly seed: number;
      readonly version: string;
      /** In a run with `streams` and in a service test. */
      readonly server?: ServerSummary;
    }
  | { readonly kind: 'config'; readonly plan: Plan | Pick<Plan, 'name' | 'seed' | 'faults'> }
  | {
      readonly kind: 'fault';
      readonly id: string;
      /** The fault's kind. */
      readonly fault: string;
      readonly slot: Slot | null;
      readonly state: 'requested' | 'installed' | 'skipped' | 'indeterminate' | 'healed';
      readonly reason?: string;
    }
  | {
      readonly kind: 'progress';
      readonly slot: Slot;
      readonly last: number;
      readonly messages: number;
      readonly commitMs?: number;
      /** In a run with `streams`. */
      readonly stream?: string;
    }
  | { readonly kind: 'firstDelivery' }
  | { readonly kind: 'handedOut' }
  | {
      readonly kind: 'note';
      readonly text: string;
      readonly held?: { readonly last: number; readonly messages: number };
    }
  | { readonly kind: 'late'; readonly who: string; readonly byMs: number }
  | {
      readonly kind: 'exit';
      readonly slot: Slot;
      readonly fault: boolean;
      readonly by?: string | undefined;
      readonly blame?: Blamed;
      readonly reason: string;
    }
  | { readonly kind: 'harness'; readonly reason: string }
  | {
      readonly kind: 'violation';
      readonly property: string;
      readonly slot: Slot | null;
      readonly seq: number | null;
      readonly text: string;
    }
  | ProcessEvent
  /** A client called a service of a test. */
  | {
      readonly kind: 'operation';
      readonly key: string;
      readonly text: string;
      readonly tookMs: number | null;
      readonly isWrong: boolean;
      readonly excludesWrong: boolean;
    }
  /** A frame of NATS, an HTTP message or an exchange with a dependency passed a proxy of a service, or was lost there. */
  | {
      readonly kind: 'frame';
      readonly slot: string;
      readonly frame: string;
      readonly message: string;
      readonly attempt: number | null;
      readonly isLost: boolean;
      readonly isSuspect: boolean;
      readonly isEarly?: boolean;
      /** Of an exchange: the dependency, and its place among the exchanges of the message. */
      readonly dependency?: string;
      readonly exchange?: number;
    }
  /** A service wrote a line. */
  | { readonly kind: 'log'; readonly slot: string; readonly text: string }
  /** A server of a test became the leader of a stream or a consumer. */
  | {
      readonly kind: 'leader';
      readonly slot: string;
      readonly stream: string;
      readonly consumer: string | null;
    }
  /** The last event of a test of a service. */
  | { readonly kind: 'failure'; readonly text: string; readonly replay: string }
  /** The last event of a run. */
  | {
      readonly kind: 'summary';
      readonly summary: RunSummary | DrawnSummary;
      readonly reasons: readonly Reason[];
      readonly stallFromMs?: number;
    };

/**
 * An event as docs/events.md describes it: a line of `events.ndjson`, or an item of
 * `cluster.eventsOf()`. `RunEvent<'propose'>` is an event of one kind. A 64-bit value is a `bigint`
 * here, and a decimal string in a file.
 */
export type RunEvent<Kind extends RunEventBody['kind'] = RunEventBody['kind']> = Extract<
  RunEventBody,
  { readonly kind: Kind }
> & {
  readonly schema: typeof EVENT_SCHEMA;
  /** Milliseconds of the driver's clock, real or virtual. */
  readonly at: number;
};

/** The summary of a generated run or of one with `streams`: the fields that it shares with every run. */
export type DrawnSummary = Pick<
  RunSummary,
  'schema' | 'verdict' | 'driver' | 'seed' | 'elapsedMs' | 'reasons' | 'replay'
>;

/**
 * One event as one line without its newline: `schema`, `at`, `kind`, then the other keys. Keys are
 * sorted by name at every depth, so that equal events are equal text. 64-bit values are decimal
 * strings.
 */
export function encodeEvent(at: number, body: RunEventBody): string {
  const { kind, ...fields } = body;
  const rest = canonicalText(fields);
  const stamp = `"schema":${EVENT_SCHEMA},"at":${JSON.stringify(at)}`;
  const head = `{${stamp},"kind":${JSON.stringify(kind)}`;
  return rest === '{}' ? `${head}}` : `${head},${rest.slice(1)}`;
}

/** Any value as one line of JSON: keys sorted at every depth, 64-bit values as decimal strings. */
export function canonicalText(value: unknown): string {
  if (typeof value === 'bigint') return `"${value}"`;
  if (value instanceof Secret) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonicalText).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null';
  // Builds one string: this runs for each event and is most of the cost of keeping events.
  let fields = '';
  for (const name of Object.keys(value).sort()) {
    const bounds = name === 'gaps' ? packed(value as Gapped)?.bounds : undefined;
    const field = bounds ?? (value as Readonly<Record<string, unknown>>)[name];
    if (field === undefined) continue;
    const text = bounds === undefined ? canonicalText(field) : listText(bounds);
    fields += `${fields === '' ? '' : ','}${JSON.stringify(name)}:${text}`;
  }
  return `{${fields}}`;
}

/** The kind of each fault, by id. */
export type FaultKinds = Pick<ReadonlyMap<string, string>, 'get'>;

/** The event's body for a driver's report; null: the report names an unknown fault. */
export function bodyOf(event: ClusterEvent, faults: FaultKinds): RunEventBody | null {
  if (event.kind === 'replica') return { ...event.event, slot: event.slot };
  const { atMs: _atMs, ...body } = event;
  if (body.kind === 'due') {
    const fault = faults.get(body.id);
    if (fault === undefined) return null;
    return { kind: 'fault', id: body.id, slot: null, state: 'requested', fault };
  }
  if (body.kind !== 'fault') return body;
  const fault = faults.get(body.id);
  return fault === undefined ? null : { ...body, fault };
}
