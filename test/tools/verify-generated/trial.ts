/** Builds a random configuration on a server, and verifies it before and after it loses a message. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  AckPolicy,
  headers,
  type JetStreamManager,
  type NatsConnection,
  type StoredMsg,
} from 'nats';
import type { Hasher } from '../../../src/base/hasher.js';
import { createPrng } from '../../../src/base/prng.js';
import { resolveSettings } from '../../../src/nats/connect/settings.js';
import { formatVerify } from '../../../src/verify/report/formats.js';
import { worstOf, type Depth, type VerifyResultKind } from '../../../src/verify/result.js';
import { verifySources } from '../../../src/verify/sources/sources.js';
import { verifyMirror } from '../../../src/verify/verify.js';
import {
  generateConfiguration,
  SHARED_ID,
  type Configuration,
  type Publication,
} from './configuration.js';

export interface TrialServer {
  readonly url: string;
  readonly connection: NatsConnection;
  readonly hasher: Hasher;
}

interface Verdict {
  readonly result: VerifyResultKind;
  readonly text: string;
}

export interface Trial {
  readonly seed: number;
  readonly configuration: Configuration;
  readonly healthy: Verdict;
  /** The healthy stream at `--depth state`. */
  readonly state: Verdict;
  /** Null: the stream holds no message whose loss could be told from the work of its rules. */
  readonly damaged: Verdict | null;
}

const WAIT_MS = 60_000;
/** The first verification waits for messages in flight. After it, none is left. */
const STALL_AFTER_MS = { first: 10_000, later: 100 };

/** What `verify` got wrong; empty: nothing. */
export function mistakesOf({ seed, healthy, state, damaged }: Trial): string[] {
  const isAlarm = ({ result }: Verdict): boolean => result === 'different' || result === 'behind';
  const alarms = [healthy, state]
    .filter(isAlarm)
    .map(({ text }) => `seed ${seed}: false alarm\n${text}`);
  return damaged === null || isAlarm(damaged)
    ? alarms
    : [...alarms, `seed ${seed}: loss not found\n${damaged.text}`];
}

export async function runTrial(server: TrialServer, seed: number): Promise<Trial> {
  const prng = createPrng(seed);
  const configuration = generateConfiguration(prng, `T${seed}`);
  const manager = await server.connection.jetstreamManager({ timeout: WAIT_MS });
  await build(manager, configuration);
  const healthy = await verify(server, configuration, 'full', STALL_AFTER_MS.first);
  const state = await verify(server, configuration, 'state', STALL_AFTER_MS.later);
  const victims = await listVictims(manager, configuration);
  let damaged: Verdict | null = null;
  if (victims.length > 0) {
    const { seq, subject } = prng.pick('victim', victims);
    await manager.streams.deleteMessage(configuration.name, seq, false);
    const { result, text } = await verify(server, configuration, 'full', STALL_AFTER_MS.later);
    damaged = { result, text: `deleted ${seq} on ${subject}\n${text}` };
  }
  for (const { name } of [configuration, ...configuration.origins])
    await manager.streams.delete(name);
  return { seed, configuration, healthy, state, damaged };
}

async function build(manager: JetStreamManager, configuration: Configuration): Promise<void> {
  const { name, origins, isMirror, target, publications, consumed, expires } = configuration;
  for (const origin of origins) {
    await manager.streams.add({
      name: origin.name,
      subjects: [`${origin.name}.>`],
      ...origin.limits,
    });
    await publish(manager, origin.early);
  }
  const now = new Date(Date.now() + 1).toISOString();
  const links = origins.map(({ name: origin, link, startsByTime }) => ({
    name: origin,
    ...link,
    ...(startsByTime ? { opt_start_time: now } : {}),
  }));
  await manager.streams.add({
    name,
    ...target,
    ...(isMirror ? { mirror: links[0]! } : { sources: links }),
  });
  if (consumed !== null)
    await manager.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
  const isIdle = async (): Promise<boolean> => {
    const { mirror, sources = [mirror] } = await manager.streams.info(name);
    return sources.every((link) => link !== undefined && link.active >= 0 && link.lag === 0);
  };
  await waitUntil(`${name} is connected`, isIdle);
  await publish(manager, publications);
  await waitUntil(`${name} has caught up`, isIdle);
  if (expires)
    await waitUntil(
      `${name} is empty`,
      async () => (await manager.streams.info(name)).state.messages === 0,
    );
  if (consumed === null) return;
  const worker = await manager.jetstream().consumers.get(name, 'worker');
  for (let left = consumed; left > 0 && (await worker.info()).num_pending > 0; left--) {
    await (await worker.next({ expires: 1_000 }))?.ackAck();
  }
}

async function publish(
  manager: JetStreamManager,
  publications: readonly Publication[],
): Promise<void> {
  for (const { subject, payload, headers: fields } of publications) {
    const all = headers();
    for (const [name, value = ''] of Object.entries(fields)) all.set(name, value);
    await manager.jetstream().publish(subject, payload, { headers: all });
  }
}

async function waitUntil(state: string, holds: () => Promise<boolean>): Promise<void> {
  const untilMs = performance.now() + WAIT_MS;
  do {
    if (performance.now() > untilMs) throw new Error(`timed out waiting until ${state}`);
    await sleep(50);
  } while (!(await holds()));
}

/** The messages whose loss no rule of the target would explain. */
async function listVictims(
  manager: JetStreamManager,
  { name, origins, target, consumed, expires }: Configuration,
): Promise<StoredMsg[]> {
  if (expires) return [];
  const originOf = new Map<string, string>();
  let isAllKnown = true;
  for (const origin of origins) {
    const held = await listMessages(manager, origin.name);
    isAllKnown &&= held.length === (held.at(-1)?.seq ?? 0);
    for (const message of held) originOf.set(message.string(), origin.name);
  }
  const dropsOldest =
    consumed !== null ||
    Number(target['max_bytes']) > 0 ||
    (Number(target['max_msgs']) > 0 && !isAllKnown);
  const seen = new Set<string>();
  return (await listMessages(manager, name)).filter((message) => {
    const origin = originOf.get(message.string());
    if (origin === undefined) return false;
    // The oldest copy of an origin may as well have been consumed, or have made room.
    const isOldest = !seen.has(origin);
    seen.add(origin);
    // A message with an id may be the duplicate of one that no stream holds any more.
    const id = target['duplicate_window'] === undefined ? '' : message.header.get('Nats-Msg-Id');
    const mayBeDuplicate = id.startsWith(SHARED_ID) || (id !== '' && !isAllKnown);
    return !(isOldest && dropsOldest) && !mayBeDuplicate;
  });
}

async function listMessages({ streams }: JetStreamManager, name: string): Promise<StoredMsg[]> {
  const { state } = await streams.info(name, { deleted_details: true });
  if (state.messages === 0) return [];
  const deleted = new Set(state.deleted);
  const seqs = Array.from(
    { length: state.last_seq - state.first_seq + 1 },
    (_, at) => state.first_seq + at,
  );
  return await Promise.all(
    seqs.filter((seq) => !deleted.has(seq)).map((seq) => streams.getMessage(name, { seq })),
  );
}

async function verify(
  { url, hasher }: TrialServer,
  { name, isMirror }: Configuration,
  depth: Depth,
  stallAfterMs: number,
): Promise<Verdict> {
  const request = {
    stream: name,
    depth,
    settings: resolveSettings({ servers: [url] }, {}),
    origin: null,
    originSettings: null,
    sysSettings: null,
    from: null,
    to: null,
    bytesPerSecond: null,
    resume: null,
  };
  const { signal } = new AbortController();
  const tools = {
    hasher,
    seed: 1,
    clock: Date.now,
    signal,
    stallAfterMs,
    progress: () => undefined,
  };
  const sources = isMirror
    ? [(await verifyMirror(request, tools)).report]
    : await verifySources(request, tools);
  const result = worstOf(sources.map((report) => report.result));
  return { result, text: formatVerify({ result, sources }, 'text', false) };
}
