/**
 * Damages a stream through the server's API, with the plain NATS client. The oracle is the server
 * itself: no limit explains a damage if the stream's twin still holds such a message a while later.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { DiscardPolicy, type JetStreamManager, type NatsConnection, type StreamState } from 'nats';
import { passes } from '../../../src/io/waits.js';

export const DAMAGES = [
  'purge',
  'purge of the head',
  'purge of a subject',
  'delete',
  'delete of a range',
  'lower limit',
  'foreign',
  'duplicate',
] as const;

/**
 * A message that a limit removes within two seconds counts as explained. The stream has to answer
 * after each step, because nobody can see a loss while its server is down.
 */
const GRACE = { steps: 4, stepMs: 500 };
const RETRY_MS = 100;

export interface Damage {
  readonly kind: (typeof DAMAGES)[number];
  readonly atMs: number;
  /** From 0 for the oldest message to 1 for the newest. */
  readonly position: number;
  readonly length: number;
}

export interface Site {
  readonly connection: NatsConnection;
  readonly streams: JetStreamManager['streams'];
  readonly name: string;
  readonly twin: string;
  readonly subject: string;
  /** The run no longer publishes. */
  readonly signal: AbortSignal;
}

export interface Planted {
  readonly seqs: readonly number[];
  readonly isExplained: boolean;
}

/** Null: a fault or the end of the run came in between, or the server has undone the damage. */
export async function plant(damage: Damage, site: Site): Promise<Planted | null> {
  const { name, twin, signal } = site;
  try {
    await sleep(damage.atMs, null, { signal });
    const before = seqsOf(await stateOf(site, name, ({ messages }) => messages > 1));
    const added = await apply(damage, site, before);
    const after = new Set(seqsOf(await stateOf(site, name)));
    const seqs = added === null ? before.filter((seq) => !after.has(seq)) : [added];
    const later = await stateAfterGrace(site);
    const isUndone = damage.kind === 'lower limit' && comesBack(site, seqs, later);
    const hasCaughtUp = (state: StreamState): boolean => state.last_seq >= later.last_seq;
    const kept = new Set(seqsOf(await stateOf(site, twin, hasCaughtUp)));
    if (seqs.length === 0 || (await isUndone)) return null;
    return { seqs, isExplained: !seqs.some((seq) => kept.has(seq)) };
  } catch {
    return null;
  }
}

async function stateAfterGrace(site: Site): Promise<StreamState> {
  for (let step = 1; ; step++) {
    await sleep(GRACE.stepMs, null, { signal: site.signal });
    const state = await stateOf(site, site.name);
    if (step === GRACE.steps) return state;
  }
}

/** Returns the sequence of the message that it added; null: it removes messages. */
async function apply(
  { kind, position, length }: Damage,
  { connection, streams, name, subject }: Site,
  seqs: readonly number[],
): Promise<number | null> {
  const at = Math.round(position * (seqs.length - 1));
  const seq = seqs[at]!;
  switch (kind) {
    case 'foreign':
      return (await connection.jetstream().publish(subject, Buffer.from('foreign'))).seq;
    case 'duplicate': {
      const original = await streams.getMessage(name, { seq });
      return (await connection.jetstream().publish(original.subject, original.data)).seq;
    }
    case 'purge':
      await streams.purge(name);
      return null;
    case 'purge of the head':
      await streams.purge(name, { seq: seq + 1 });
      return null;
    case 'purge of a subject':
      await streams.purge(name, { filter: subject });
      return null;
    case 'lower limit': {
      const { max_msgs, discard } = (await streams.info(name)).config;
      const lower = { max_msgs: Math.max(1, at), discard: DiscardPolicy.Old };
      await streams.update(name, lower).finally(() => streams.update(name, { max_msgs, discard }));
      return null;
    }
    case 'delete':
    case 'delete of a range':
      for (const each of seqs.slice(at, at + (kind === 'delete' ? 1 : length)))
        await streams.deleteMessage(name, each, false);
      return null;
  }
}

/**
 * A server does not write down what a limit removes, so it finds such messages again after a kill. A limit may
 * remove them right afterwards, so no request waits for the time-out of one that the kill has lost.
 *
 * @param known  the state just before the twin was asked. The messages may expire soon after it.
 */
async function comesBack(
  { streams, name, signal }: Site,
  seqs: readonly number[],
  known: StreamState,
): Promise<boolean> {
  const holdsOne = (state: StreamState): boolean => seqsOf(state).some((seq) => seqs.includes(seq));
  const seen = { isBack: holdsOne(known) };
  while (!seen.isBack && (await passes(RETRY_MS, signal))) {
    streams.info(name, { deleted_details: true }).then(
      ({ state }) => (seen.isBack ||= holdsOne(state)),
      () => undefined,
    );
  }
  return seen.isBack;
}

/** Waits for a state. Errors: those of `sleep`, at the end of the run. */
async function stateOf(
  { streams, signal }: Site,
  name: string,
  isMet: (state: StreamState) => boolean = () => true,
): Promise<StreamState> {
  for (;;) {
    const info = await streams.info(name, { deleted_details: true }).catch(() => null);
    signal.throwIfAborted();
    if (info !== null && isMet(info.state)) return info.state;
    await sleep(RETRY_MS, null, { signal });
  }
}

function seqsOf(state: StreamState): number[] {
  const { first_seq: first, last_seq: last, messages } = state;
  const deleted = new Set(state.deleted);
  const all = Array.from({ length: messages === 0 ? 0 : last - first + 1 }, (_, at) => first + at);
  return all.filter((seq) => !deleted.has(seq));
}
