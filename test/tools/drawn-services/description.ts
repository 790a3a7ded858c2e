/** A drawn service as plain data. The program in `program/` behaves as its description says. */

export type BugName =
  | 'ackFirst'
  | 'replyFirst'
  | 'termFirst'
  | 'writeBehind'
  | 'claimFirst'
  | 'dropsOnStop'
  | 'notAwaited'
  | 'ignoresError'
  | 'purgesAtStart'
  | 'deliversOnce'
  | 'startsAtNew'
  | 'notIdempotent'
  | 'dedupInMemory'
  | 'noId'
  | 'idPerDelivery'
  | 'shortWindow'
  | 'consumerExpires'
  | 'givesUp'
  | 'firstServerOnly'
  | 'deafAfterReconnect'
  | 'stopsAtLeaderChange'
  | 'stopsAtError';

export interface Bug {
  readonly name: BugName;
  /** The name of the kind of message that it affects, or through which its harm shows. */
  readonly kind: string;
  /** For a bug that takes two steps in the wrong order or not atomically: the time between them. */
  readonly gapMs: number;
}

/** A kind of message, and what the service does with it. */
export interface Kind {
  readonly name: string;
  /** An event is acknowledged, a request gets a reply, and poison becomes a dead letter. */
  readonly role: 'event' | 'request' | 'poison';
  readonly effect: 'publish' | 'kv' | 'file';
  /** The place of the message's id in its subject. */
  readonly idToken: 'none' | 'middle' | 'last';
  readonly workMs: number;
  /** How many of them the test sends. */
  readonly count: number;
}

export interface Shape {
  readonly kinds: readonly Kind[];
  readonly order: 'blocks' | 'interleaved';
  /** Whether the test publishes consecutive messages in one call. */
  readonly isSentAsList: boolean;
  readonly reader: 'consume' | 'fetch' | 'push';
  readonly prefetch: number;
  /** Instances share a durable consumer. Each has its own ephemeral one, which starts at seq 1. */
  readonly consumer: 'durable' | 'ephemeral';
  /** The inactive threshold of an ephemeral consumer. */
  readonly expiryMs: number;
  readonly ackWaitMs: number;
  readonly requestTimeoutMs: number;
  readonly reconnectWaitMs: number;
  readonly instances: 1 | 2;
  readonly replicas: 1 | 3;
  readonly domain: string | null;
  /** Whether a launcher runs the worker as a child in a process group of its own. */
  readonly hasLauncher: boolean;
  readonly heartbeatMs: number | null;
}

export interface DrawnService extends Shape {
  readonly seed: number;
  /** Null: the service is correct. */
  readonly bug: Bug | null;
}

/** A control makes the worker pause once, at this step of this message. */
export interface Cue {
  readonly step: 'atWork' | 'beforeEffect' | 'afterEffect';
  readonly id: string;
}

/** The worker's input, as JSON in the variable DRAWN_SERVICE. */
export interface Settings {
  readonly service: DrawnService;
  readonly dir: string;
  readonly cue: Cue | null;
}

export const INPUT = 'IN';
export const BUCKET = 'STATE';
export const CONSUMER = 'worker';
/** In `dir`. ROWS is the file store: one empty file for each row, named `ID` or `ID.SUFFIX`. */
export const ROWS = 'rows';
export const CLAIMS = 'claims';
/** In `dir`. A paused worker writes its process id to PAUSED, and continues once RESUME exists. */
export const PAUSED = 'paused';
export const RESUME = 'resume';
/** From this time in the handler on, the worker reports progress. */
export const SLOW_MS = 1_000;

export function subjectOf({ name, role, idToken }: Kind, id: string): string {
  const tokens = { none: [name], middle: [id, name], last: [name, id] }[idToken];
  return [role === 'request' ? 'rpc' : 'in', ...tokens].join('.');
}

/** The stream that stores the effect of a kind, unless that is a file. */
export function outputOf({ role, effect }: Kind): string {
  if (effect === 'kv') return `KV_${BUCKET}`;
  return role === 'poison' ? 'DEAD' : 'OUT';
}

export function readsStream({ kinds }: Shape): boolean {
  return kinds.some(({ role }) => role !== 'request');
}

export function totalWorkMs({ kinds }: Shape): number {
  return kinds.reduce((sum, { workMs, count }) => sum + workMs * count, 0);
}

export function kindNamed({ kinds }: Shape, name: string): Kind {
  return kinds.find((kind) => kind.name === name)!;
}

/** The shape and the bug in one line. */
export function briefOf(service: DrawnService): string {
  const { kinds, reader, prefetch, consumer, ackWaitMs, heartbeatMs, bug } = service;
  const shape = [
    kinds.map(({ role, effect, workMs }) => `${role}>${effect}/${workMs}ms`).join('+'),
    readsStream(service) && `${consumer} ${reader}(${prefetch}) wait=${ackWaitMs / 1_000}s`,
    `R${service.replicas} x${service.instances}`,
    service.domain !== null && 'domain',
    service.hasLauncher && 'launcher',
    heartbeatMs !== null && `heartbeat=${heartbeatMs}ms`,
  ];
  const place = kinds.findIndex(({ name }) => name === bug?.kind) + 1;
  const label = bug === null ? 'correct' : `${bug.name} in kind ${place}`;
  return `${shape.filter((part) => part !== false).join(' ')} | ${label}`;
}
