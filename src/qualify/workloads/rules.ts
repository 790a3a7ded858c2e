/** What several workloads need from a stream, and ask of a reading. */
import { counted, grouped } from '../../base/text.js';
import { factsOfConfig, filled, isQueue, patternsOf, type StreamConfig } from '../config.js';
import type { Published } from '../ledger.js';
import { removesMessages } from '../limits.js';
import { proven, type Obstacle } from '../symptoms.js';
import type { Seen } from './workload.js';

/** Whether one of these has a limit that removes messages. */
export function hasLimits(configs: readonly StreamConfig[]): boolean {
  return configs.some((config) => removesMessages({ facts: factsOfConfig(config) }));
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
  { copies }: Seen,
  what: string,
  isRemoved: (seq: number, message: Published) => boolean,
): Obstacle[] {
  return copies.flatMap(({ server, held }) =>
    proven(
      'revived',
      'removals',
      [...held].filter(([seq, message]) => message !== null && isRemoved(seq, message)),
      ([seq], amount) =>
        `${server} holds ${counted(amount, 'message')} that ${what} has removed, from ${grouped(seq)}`,
    ),
  );
}

/** Whether the reading proves that this sequence holds none of these messages, and never did. */
export function excludes(seen: Seen, seq: number, messages: readonly Published[]): boolean {
  if (messages.some((message) => seen.seqOf(message) === seq)) return false;
  if (seen.held.has(seq) || seen.isAcknowledged(seq)) return true;
  return seen.removedMs(seq) === Infinity && [...seen.held.keys()].some((later) => later > seq);
}
