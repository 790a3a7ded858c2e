/** Explains what follows from the two configurations alone, for the report. */
import { nanosecondsOf } from '../nats/jetstream/descriptions.js';
import { Selection } from './selection.js';
import type { Facts } from './resolve-streams.js';
import type { StreamFacts } from './stream-facts.js';

export function configNotes({ origin, mirror }: Facts): string[] {
  const error = mirror.reported?.error ?? null;
  return [
    ...originNotes(origin),
    ...mirrorNotes(mirror),
    ...selectionNotes(mirror),
    ...bucketNotes(origin, mirror),
    ...limitNotes(mirror),
    ...(isOlderThanOrigin({ origin, mirror })
      ? [`${mirror.name} holds a message older than ${origin.name}: recreated, or restored`]
      : []),
    ...(mirror.denyDeletes
      ? [`${mirror.name} denies deletes and purges: what is missing was not deleted by hand`]
      : []),
    ...(error === null ? [] : [`${mirror.name} reports: ${error}`]),
  ];
}

/**
 * A hint that the origin was deleted and recreated. A restored origin looks the same. An origin
 * that is itself a mirror may hold messages older than its own creation.
 */
export function isOlderThanOrigin({ origin, mirror }: Facts): boolean {
  if (origin.mirror !== null || mirror.state.messages === 0) return false;
  return nanosecondsOf(mirror.state.first_ts) < origin.created;
}

/**
 * Whether the mirror goes beyond its origin's end. That cannot happen if the origin was only
 * published to. A mirror with a start in the future is empty, and its last sequence only announces
 * that start.
 */
export function isBeyondOrigin({ origin, mirror }: Facts): boolean {
  const { last_seq, messages } = mirror.state;
  if (origin.state.last_seq >= last_seq) return false;
  return messages > 0 || last_seq >= Math.max(1, mirror.mirror?.startSeq ?? 0);
}

function originNotes({ name, retention, mirror }: StreamFacts): string[] {
  return [
    ...(retention === 'limits'
      ? []
      : [`${name} has ${retention} retention: acknowledged messages remain only in the copy`]),
    ...(mirror === null ? [] : [`${name} is itself a mirror of ${mirror.name}`]),
  ];
}

function mirrorNotes({ name, retention, mirror }: StreamFacts): string[] {
  const { name: consumer, problem = null } = mirror?.consumer ?? {};
  return [
    ...(retention === 'limits'
      ? []
      : [`${name} has ${retention} retention: it removes acknowledged messages`]),
    ...(problem === null
      ? []
      : [`${name} takes what the consumer ${consumer} selects, which is not known: ${problem}`]),
  ];
}

function selectionNotes({ mirror }: StreamFacts): string[] {
  const selection = new Selection(mirror);
  const subjects = selection.subjects.join(', ');
  return [
    ...(selection.isAll ? [] : [`only the filtered subjects are compared: ${subjects}`]),
    ...(selection.isUnderstood
      ? []
      : ['its subject transform is not supported: subjects are not compared']),
  ];
}

function bucketNotes(origin: StreamFacts, mirror: StreamFacts): string[] {
  const [of, at] = [origin.maxPerSubject, mirror.maxPerSubject];
  if (!origin.name.startsWith('KV_') || at <= 0 || (of > 0 && of <= at)) return [];
  const all = of > 0 ? `${of}` : 'all';
  return [`${mirror.name} keeps ${at} of each key, ${origin.name} ${all}: a shorter history`];
}

function limitNotes({ name, discardsNew, maxMessages, maxBytes }: StreamFacts): string[] {
  const isLimited = maxMessages > 0 || maxBytes > 0;
  return discardsNew && isLimited
    ? [`${name} accepts no more messages once it is full (discard new)`]
    : [];
}
