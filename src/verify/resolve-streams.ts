/**
 * Finds the mirror and its origin from one name, and refuses at once if there is nothing to
 * compare. The mirror is described first: an origin only grows, so its last sequence is then at or
 * above the mirror's.
 */
import { LockstepError, toErrorData } from '../base/errors.js';
import { API_ERROR } from '../nats/assumptions.js';
import { disposeAll } from '../io/closing.js';
import type { Settings } from '../nats/connect/settings.js';
import { JetStreamAccess } from '../nats/jetstream/access.js';
import {
  apiErrorOf,
  hasNoResponders,
  isNotEnabled,
  isTransient,
  unlessApiError,
} from '../nats/jetstream/requests.js';
import type { JetStreamApi } from '../nats/jetstream/api.js';
import type { Load } from '../nats/jetstream/batches.js';
import { findStream } from '../nats/jetstream/find-stream.js';
import { withConsumers } from './acknowledgements.js';
import { withConsumerRules } from './feeding-consumer.js';
import { wasRecreated } from './identity.js';
import { absentStream, streamFacts, type MirrorSource, type StreamFacts } from './stream-facts.js';

export interface Side {
  readonly access: JetStreamAccess;
  readonly stream: string;
}

export interface Sides {
  readonly origin: Side;
  readonly mirror: Side;
}

export interface SidesGiven {
  readonly stream: string;
  readonly settings: Settings;
  /** The origin's name, if given. */
  readonly origin: string | null;
  /** How to connect to the origin, if given. */
  readonly originSettings: Settings | null;
}

export interface Facts {
  readonly mirror: StreamFacts;
  readonly origin: StreamFacts;
}

/** The inputs of every way of reading both sides. */
export interface Reads {
  readonly sides: Sides;
  readonly facts: Facts;
  /** For each side; null: unlimited. */
  readonly bytesPerSecond: number | null;
  readonly load: Load;
  /** Called between two steps: true ends the reading. */
  readonly pause: () => boolean;
}

/** Errors: usage, in one line; timeout, if no server answers right now. */
export async function openSides(
  given: SidesGiven,
  signal?: AbortSignal,
): Promise<{ sides: Sides & AsyncDisposable; facts: Facts }> {
  const opened: JetStreamAccess[] = [];
  try {
    const access = await JetStreamAccess.open(given.settings, signal);
    opened.push(access);
    const mirror = await describeStream(access.api, given.stream);
    const name = originName(mirror, given.origin);
    const elsewhere = await openOriginContext(given, signal);
    if (elsewhere !== null) opened.push(elsewhere);
    const through = elsewhere ?? accessTo(mirror.mirror, access);
    const origin = await originFacts({ access: through, stream: name }, mirror);
    const facts = {
      mirror: await withConsumerRules(through.api, await withConsumers(access.api, mirror)),
      origin,
    };
    const sides = {
      mirror: { access, stream: given.stream },
      origin: { access: through, stream: name },
      [Symbol.asyncDispose]: () => disposeAll(opened),
    };
    return { sides, facts };
  } catch (error) {
    await disposeAll(opened);
    const { code, message } = toErrorData(error);
    if (isTransient(error)) throw new LockstepError('timeout', message);
    throw code === 'originRefused' ? new LockstepError('usage', message) : error;
  }
}

/** Returns the current facts of both streams. Errors: timeout, originRefused. */
export async function readFacts({ mirror, origin }: Sides, deleted = false): Promise<Facts> {
  const own = mirror.access.api;
  const ofMirror = await withConsumers(own, await factsOf(own, mirror.stream, deleted));
  const { api } = origin.access;
  const ofOrigin = await factsUnlessAbsent(origin, deleted);
  return { mirror: await withConsumerRules(api, ofMirror), origin: ofOrigin };
}

/**
 * Returns a stream's current facts, or those of an absent stream. Errors: timeout, originRefused.
 */
export async function factsUnlessAbsent(side: Side, deleted = false): Promise<StreamFacts> {
  const asked = factsOf(side.access.api, side.stream, deleted);
  return (await unlessApiError(asked, API_ERROR.streamNotFound)) ?? absentStream(side.stream);
}

/** Why the two descriptions are not of the same two streams with the same rules; null: they are. */
export function changeBetween(before: Facts, after: Facts): string | null {
  for (const side of ['origin', 'mirror'] as const) {
    const [then, now] = [before[side], after[side]];
    if (!now.exists) return `${now.name} was deleted while it was read`;
    if (wasRecreated(then, now)) return `${now.name} was recreated while it was read`;
    if (then.state.last_seq > now.state.last_seq)
      return `${now.name} lost its last messages while it was read`;
  }
  const { name } = after.mirror;
  return rulesOf(before.mirror) === rulesOf(after.mirror)
    ? null
    : `${name} was reconfigured while it was read`;
}

/**
 * The rules by which a mirror removes messages. The current rules do not explain what earlier rules
 * removed.
 */
function rulesOf(facts: StreamFacts): string {
  const { mirror, retention, discardsNew, allowsTtl } = facts;
  const { maxMessages, maxBytes, maxPerSubject, maxAgeMs } = facts;
  const limits = [maxMessages, maxBytes, maxPerSubject, maxAgeMs];
  return JSON.stringify([mirror?.name, retention, discardsNew, allowsTtl, ...limits]);
}

async function factsOf(api: JetStreamApi, stream: string, deleted: boolean): Promise<StreamFacts> {
  const facts = streamFacts(await api.streamInfo(stream));
  const { num_deleted, last_seq } = facts.state;
  if (!deleted || !api.fitsDeleted(num_deleted, last_seq)) return facts;
  if (num_deleted === 0) return { ...facts, deleted: [] };
  return streamFacts(await api.streamInfo(stream, true));
}

/** Errors: usage, with the server's message. */
export function describeStream(api: JetStreamApi, stream: string): Promise<StreamFacts> {
  return findStream(api, stream, () => factsOf(api, stream, false));
}

function originName({ name, mirror, hasSources }: StreamFacts, given: string | null): string {
  if (mirror !== null) {
    if (given === null || given === mirror.name) return mirror.name;
    const text = `--origin: ${name} is a mirror of ${mirror.name}, not of ${given}`;
    throw new LockstepError('usage', text);
  }
  if (hasSources) {
    const text = `${name} has sources: it is not a mirror`;
    throw new LockstepError('usage', text, { hasSources: true });
  }
  if (given === name) throw new LockstepError('usage', `--origin: ${given} is the stream itself`);
  if (given !== null) return given;
  const text =
    `${name} is not a mirror: compare its replicas with --replicas, or name what it was a mirror ` +
    'of with --origin';
  throw new LockstepError('usage', text);
}

/** Opens the connection of --origin-context; null: not given. */
export async function openOriginContext(
  { originSettings }: SidesGiven,
  signal: AbortSignal | undefined,
): Promise<JetStreamAccess | null> {
  return originSettings === null ? null : await JetStreamAccess.open(originSettings, signal);
}

/** Reaches a source over the connection of the stream that copies it. */
export function accessTo(source: MirrorSource | null, access: JetStreamAccess): JetStreamAccess {
  const { externalApi = null, externalDeliver = null } = source ?? {};
  return externalApi === null ? access : access.through(externalApi, externalDeliver);
}

async function originFacts(side: Side, { mirror }: StreamFacts): Promise<StreamFacts> {
  const { access, stream: name } = side;
  const where = mirror?.externalApi ?? '$JS.API';
  const elsewhere = 'if it is elsewhere, give --origin-context';
  try {
    // If the mirror's configuration names the origin, the origin existed once and may have been
    // deleted. A name given by the user may simply be wrong, which is an error.
    return await (mirror === null ? factsOf(access.api, name, false) : factsUnlessAbsent(side));
  } catch (error) {
    if (hasNoResponders(error)) {
      const text = `origin ${name}: nobody answers at ${where}: is its server up? ${elsewhere}`;
      throw new LockstepError('timeout', text);
    }
    const isAbsent = apiErrorOf(error) === API_ERROR.streamNotFound;
    if (!isAbsent && !isNotEnabled(error)) throw error;
    throw new LockstepError('usage', `origin ${name} not found through ${where}; ${elsewhere}`);
  }
}
