/**
 * Makes a server change the storage blocks that it has recovered. The load alone neither fills another block,
 * nor removes a message from the middle of a full one.
 */
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { limitOf, refusingLimits } from './config.js';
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

interface Servers {
  readonly admin: JetStreamAdmin;
  readonly inventory: Inventory;
}

/** Call it after a reading, because it removes messages. */
export async function refill(stream: TestedStream, servers: Servers): Promise<void> {
  const { filling, revisions, publisher, untested } = stream;
  if (filling === null) return;
  if (!(await hasRoom(filling, servers))) return void untested.push(CHANGED_BLOCKS);
  const { size, sent, perBlock } = filling;
  const kept = limitOf(revisions.confirmed, 'max_msgs_per_subject');
  const replaced = sent.filter((_, at) => at % KEPT_ONE_IN > 0).slice(0, OVERWRITES_MAX / kept);
  if (kept < Infinity && !(await willCompact(stream, replaced, servers)))
    untested.push(CHANGED_BLOCKS);
  const overwrites = replaced.flatMap(({ subject }) => Array<string>(kept).fill(subject));
  for (let at = 0; at < overwrites.length; at += AT_ONCE.small) {
    const batch = overwrites.slice(at, at + AT_ONCE.small);
    const stored = await Promise.all(batch.map((subject) => publisher.publish(subject, SIZE_MIN)));
    if (stored.some(({ seq }) => seq === null))
      return void untested.push(CALM_WORK, CHANGED_BLOCKS);
  }
  for (let count = 0; count <= perBlock; count += AT_ONCE.large)
    if (!(await publisher.fill(AT_ONCE.large, size, kept < Infinity)))
      return void untested.push(CALM_WORK, CHANGED_BLOCKS);
}

async function hasRoom({ family }: Filling, { inventory }: Servers): Promise<boolean> {
  const configs = family.flatMap(({ revisions }) => revisions.configs);
  if (configs.some((config) => refusingLimits(config).size > 0)) return false;
  return (await inventory.storageShare().catch(() => 1)) <= STORAGE_SHARE_MAX;
}

/** Whether these messages still make up most of a full block. Compression leaves too little of them. */
async function willCompact(
  { name, config, filling }: TestedStream,
  replaced: readonly Published[],
  { admin }: Servers,
): Promise<boolean> {
  const { perBlock } = filling!;
  const { seq = null } = replaced[Math.max(0, replaced.length - perBlock)] ?? {};
  if (config['compression'] === 's2' || replaced.length < perBlock / 2 || seq === null)
    return false;
  return (await admin.messageAt(name, seq).catch(() => null)) !== null;
}
