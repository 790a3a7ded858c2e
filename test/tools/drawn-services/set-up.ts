/** What the test of a drawn service and its control share: the streams, the start and the messages. */
import { mkdirSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { NatsFixture, NatsOptions, Service, Stream } from '../../../src/index.js';
import {
  BUCKET,
  CLAIMS,
  INPUT,
  kindNamed,
  outputOf,
  readsStream,
  ROWS,
  subjectOf,
  type Cue,
  type DrawnService,
  type Kind,
  type Settings,
  type Shape,
} from './description.js';

export interface Message {
  readonly kind: Kind;
  readonly id: string;
}

/** From the repository's root, where npm and vitest run. */
const FOLDER = 'test/tools/drawn-services';
const FIRST_ID = 1001;
const SHORT_WINDOW_NS = 3e9;
/** Longer than any trial. */
const WINDOW_NS = 3_600e9;

export function natsOptionsOf({ domain }: Shape): NatsOptions {
  return domain === null ? {} : { config: resolve(FOLDER, `${domain}.conf`) };
}

/** The streams to which the service publishes. It creates its KV bucket itself. */
function publishedStreams({ kinds }: Shape): string[] {
  return [...new Set(kinds.filter(({ effect }) => effect === 'publish').map(outputOf))];
}

/** Creates the streams and starts the instances. With a cue, an instance is restarted if it ends. */
export async function start(
  nats: NatsFixture,
  service: DrawnService,
  cue: Cue | null = null,
): Promise<Service[]> {
  const { bug } = service;
  const short = bug?.name === 'shortWindow' ? outputOf(kindNamed(service, bug.kind)) : null;
  const create = (name: string): Promise<Stream> =>
    nats.stream({
      name,
      subjects: [`${name.toLowerCase()}.>`],
      num_replicas: service.replicas,
      duplicate_window: name === short ? SHORT_WINDOW_NS : WINDOW_NS,
    });
  if (readsStream(service)) await create(INPUT);
  for (const name of publishedStreams(service)) await create(name);
  for (const folder of [ROWS, CLAIMS]) mkdirSync(join(nats.dir, folder));

  const file = resolve(
    'dist',
    FOLDER,
    'program',
    service.hasLauncher ? 'launcher.js' : 'worker.js',
  );
  const settings: Settings = { service, dir: nats.dir, cue };
  const options = {
    env: { DRAWN_SERVICE: JSON.stringify(settings) },
    ready: /^ready$/m,
    ...(cue !== null && { supervised: true }),
  };
  const instances = [];
  while (instances.length < service.instances) {
    instances.push(await nats.service([process.execPath, file], options));
  }
  return instances;
}

/** In the order in which they are sent, which is also that of their ids. */
export function messagesOf({ kinds, order }: Shape): Message[] {
  const turns = kinds.flatMap((kind) =>
    Array.from({ length: kind.count }, (_, turn) => ({ kind, turn })),
  );
  if (order === 'interleaved') turns.sort((one, other) => one.turn - other.turn);
  return turns.map(({ kind }, at) => ({ kind, id: String(FIRST_ID + at) }));
}

export async function send(
  nats: NatsFixture,
  { isSentAsList }: Shape,
  messages: readonly Message[],
): Promise<void> {
  const list = [];
  for (const [at, { kind, id }] of messages.entries()) {
    const subject = subjectOf(kind, id);
    if (kind.role === 'request') {
      await nats.request(subject, id);
      continue;
    }
    list.push({ subject, body: id });
    const next = messages[at + 1];
    if (isSentAsList && next !== undefined && next.kind.role !== 'request') continue;
    await (await nats.stream(INPUT)).publish(list.splice(0));
  }
}

/**
 * The id of each effect, sorted, and as often as it took place.
 *
 * @param read  returns the bodies of a stream's messages
 */
export async function effectsOf(
  nats: NatsFixture,
  shape: Shape,
  read: (stream: string) => Promise<string[]>,
): Promise<string[]> {
  const rows = readdirSync(join(nats.dir, ROWS)).map((row) => row.split('.')[0]!);
  const published = await Promise.all(publishedStreams(shape).map(read));
  const counts = shape.kinds.some(({ effect }) => effect === 'kv') ? await nats.bucket(BUCKET) : {};
  const counted = Object.entries(counts).map(([id, count]) =>
    Array<string>(Number(count)).fill(id),
  );
  return [rows, ...published, ...counted].flat().sort();
}
