/**
 * Makes a server change the storage blocks that it has recovered. The load alone neither fills another block,
 * nor removes a message from the middle of a full one.
 */
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { isInMemory, limitOf, refusingLimits } from './config.js';
import type { Inventory } from './inventory.js';
import { SIZE_MIN, type Published } from './ledger.js';
import type { TestedStream } from './stream.js';
import { CALM_WORK, CHANGED_BLOCKS } from './untested.js';

/** A server compacts a block that is more than half empty. Upstream: filestore.go, shouldCompactInline. */
const KEPT_ONE_IN = 3;
const OVERWRITES_MAX = 5_000;
const AT_ONCE = { small: 100, large: 4 };
/** A further block of each stream can more than double the files, and the later checks need room too. */
const STORAGE_SHARE_MAX = 1 / 3;

/** What has filled the blocks of a stream before the faults. */
export interface Filling {
  readonly size: number;
  readonly sent: readonly Published[];
  /** So many messages make a block at least. */
  readonly perBlock: number;
  /** The stream, and those that copy it. */
  readonly family: readonly TestedStream[];
}

interface Overwrites extends Pick<Filling, 'perBlock'> {
  readonly replaced: readonly Published[];
  /** How many messages follow on the subject of each. */
  readonly times: number;
}

interface Servers {
  readonly admin: JetStreamAdmin;
  readonly inventory: Inventory;
}

/** Call it after a reading, because it removes messages. */
export async function refill(stream: TestedStream, servers: Servers): Promise<void> {
  const { filling, untested } = stream;
  if (filling === null) return;
  const inFiles = filling.family.filter(({ config }) => !isInMemory(config));
  const plan = overwritesOf(stream);
  const unchanged: TestedStream[] = [];
  for (const each of inFiles)
    if (keptBy(each) < Infinity && !(await willCompact(each, plan, servers))) unchanged.push(each);
  const isRoomy = await hasRoom(filling, servers);
  const isStored = isRoomy && (await store(stream, plan));
  if (isRoomy && !isStored) untested.push(CALM_WORK);
  for (const each of isStored ? unchanged : inFiles) each.untested.push(CHANGED_BLOCKS);
}

function keptBy({ revisions }: TestedStream): number {
  return limitOf(revisions.confirmed, 'max_msgs_per_subject');
}

/** Only a limited origin has a subject for each large message. */
function overwritesOf(origin: TestedStream): Overwrites {
  const { sent, perBlock } = origin.filling!;
  const times = keptBy(origin);
  const replaced = sent.filter((_, at) => at % KEPT_ONE_IN > 0).slice(0, OVERWRITES_MAX / times);
  return { replaced, times, perBlock };
}

/** False: not all were stored. */
async function store(stream: TestedStream, { replaced, times }: Overwrites): Promise<boolean> {
  const { filling, publisher } = stream;
  const { size, perBlock } = filling!;
  const overwrites = replaced.flatMap(({ subject }) => Array<string>(times).fill(subject));
  for (let at = 0; at < overwrites.length; at += AT_ONCE.small) {
    const batch = overwrites.slice(at, at + AT_ONCE.small);
    const stored = await Promise.all(batch.map((subject) => publisher.publish(subject, SIZE_MIN)));
    if (stored.some(({ seq }) => seq === null)) return false;
  }
  for (let count = 0; count <= perBlock; count += AT_ONCE.large)
    if (!(await publisher.fill(AT_ONCE.large, size, times < Infinity))) return false;
  return true;
}

async function hasRoom({ family }: Filling, { inventory }: Servers): Promise<boolean> {
  const configs = family.flatMap(({ revisions }) => revisions.configs);
  if (configs.some((config) => refusingLimits(config).size > 0)) return false;
  return (await inventory.storageShare().catch(() => 1)) <= STORAGE_SHARE_MAX;
}

/**
 * Whether these messages still make up most of a full block. Compression leaves too little of them,
 * and a copy with a higher limit may miss the further messages that would replace them.
 */
async function willCompact(
  stream: TestedStream,
  { replaced, times, perBlock }: Overwrites,
  { admin }: Servers,
): Promise<boolean> {
  const { name, config, subjectOf } = stream;
  if (config['compression'] === 's2' || keptBy(stream) > times) return false;
  const subjects = replaced.flatMap((message) => subjectOf(message) ?? []);
  if (subjects.length === 0 || subjects.length < perBlock / 2) return false;
  const subject = subjects[Math.max(0, subjects.length - perBlock)]!;
  return (await admin.lastMessage(name, subject).catch(() => null)) !== null;
}
