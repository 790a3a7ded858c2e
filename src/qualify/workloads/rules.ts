/** What several workloads need from a stream, and ask of a reading. */
import { getOrInsert, minOf } from '../../base/collections.js';
import { counted, grouped } from '../../base/text.js';
import {
  factsOfConfigs,
  filled,
  isQueue,
  limitOf,
  patternsOf,
  type StreamConfig,
} from '../config.js';
import type { Published } from '../ledger.js';
import { removesMessages } from '../limits.js';
import type { Copy } from '../losses.js';
import { proven, type Obstacle } from '../symptoms.js';
import type { Context, Seen } from './workload.js';

/** A part of *revived*: `max_msgs_per_subject` had removed each of these messages too. */
export const PUSHED_OUT = 'pushed out';

/** Whether one of these has a limit that removes messages. */
export function hasLimits(configs: readonly StreamConfig[]): boolean {
  return factsOfConfigs(configs).some((facts) => removesMessages({ facts }));
}

/** A subject of the stream that nobody else publishes to; null: it has no wildcard. */
export function ownSubject(config: StreamConfig, token: string): string | null {
  const pattern = patternsOf(config).find((each) => filled(each, token) !== each);
  return pattern === undefined ? null : filled(pattern, `lockstep-${token}`);
}

/** Why a stream cannot keep messages on subjects of their own; null: it can. */
export function withoutOwnSubjects(config: StreamConfig): string | null {
  if (ownSubject(config, 'a') === null) return 'none of its subjects has a wildcard';
  return config['subject_transform'] === undefined ? asQueue(config) : 'it renames its subjects';
}

export function asQueue(config: StreamConfig): string | null {
  return isQueue(config) ? 'its consumers remove its messages' : null;
}

/** Why a stream does not take a header that needs this key; null: it does. */
export function without(key: string, config: StreamConfig, isCopied: boolean): string | null {
  if (config[key] !== true) return `it does not have ${key}`;
  return asCopied(isCopied);
}

/** A mirror, or a stream with sources, would act on the headers too. */
export function asCopied(isCopied: boolean): string | null {
  return isCopied ? 'another stream copies it' : null;
}

/** The messages that a copy holds, although the servers have confirmed their removal. */
export function revivedIn(
  context: Context,
  copies: readonly Copy[],
  what: string,
  isRemoved: (seq: number, message: Published) => boolean,
): Obstacle[] {
  return copies.flatMap(({ server, held }) => {
    const revived = [...held].flatMap(([seq, message]) =>
      message !== null && isRemoved(seq, message) ? { seq, message } : [],
    );
    const found = proven('revived', 'removals', revived, ({ seq }, amount) => {
      return `${server} holds ${counted(amount, 'message')} that ${what} has removed, from ${grouped(seq)}`;
    });
    return found.map((each) =>
      arePushedOut(context, revived) ? { ...each, parts: [...each.parts, PUSHED_OUT] } : each,
    );
  });
}

/** Whether the subject of each one has got as many later messages as the stream keeps. */
function arePushedOut(
  { configs, ledger, subjectOf }: Context,
  stored: readonly { readonly seq: number; readonly message: Published }[],
): boolean {
  const kept = minOf(configs().map((config) => limitOf(config, 'max_msgs_per_subject')));
  const seqsOn = new Map<string | null, number[]>();
  for (const each of ledger.messages)
    if (each.seq !== null) getOrInsert(seqsOn, subjectOf(each), () => []).push(each.seq);
  for (const seqs of seqsOn.values()) seqs.sort((one, other) => other - one);
  return stored.every(
    ({ seq, message }) => seq < (seqsOn.get(subjectOf(message))?.[kept - 1] ?? 0),
  );
}

/** Whether the reading proves that this sequence holds none of these messages, and never did. */
export function excludes(seen: Seen, seq: number, messages: readonly Published[]): boolean {
  if (messages.some((message) => seen.seqOf(message) === seq)) return false;
  if (seen.held.has(seq) || seen.markers.has(seq) || seen.isAcknowledged(seq)) return true;
  return seen.removedMs(seq) === Infinity && [...seen.held.keys()].some((later) => later > seq);
}
