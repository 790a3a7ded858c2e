/**
 * Sorts the frames of a service by the code that probably handles them. A fault at a frame of one
 * site says nothing about the others, so each site gets its own points.
 */
import { getOrInsert } from '../../../base/collections.js';
import { matches } from '../../../verify/selection.js';
import type { Step } from '../proxy/traffic.js';
import type { FaultPoint } from './fault-point.js';

/** Frames of one kind, at any of which a fault can be injected. */
export interface Site {
  readonly where: Omit<FaultPoint, 'fault' | 'nth' | 'delay' | 'hold'>;
  readonly count: number;
}

export interface KnownStream {
  readonly name: string;
  readonly subjects: readonly string[];
  /** Other consumers get a new name in each trial. */
  readonly durables: readonly string[];
}

type Source = Pick<FaultPoint, 'stream' | 'consumer' | 'subject'>;

/** A token that names a kind of message, or a wildcard. Any other may be an id. */
const WORD = /^([a-z$_-]{2,21}|v\d|[*>])$/i;
/** More words than this in one place of a subject are names of things, such as customers. */
const WORDS_MAX = 8;

/** The sites of these steps, under names that are the same in the next trial. */
export function sitesIn(steps: readonly Step[], streams: readonly KnownStream[]): Site[] {
  const bySource = groupBy(steps, (step) => JSON.stringify(sourceOf(step, streams)));
  const sources = [...bySource.values()].map((own) => ({ own, ...sourceOf(own[0]!, streams) }));
  return sources.flatMap(({ own, consumer, ...source }) => {
    const isShared = sources.some(
      (other) => other.stream === source.stream && other.consumer !== consumer,
    );
    const where = isShared && consumer !== undefined ? { ...source, consumer } : source;
    const patterns = patternsOf(own.map(({ subject }) => subject.split('.')));
    if (patterns.length === 1) return { where, count: own.length };
    return patterns.map((subject) => {
      const count = own.filter((step) => matches(subject, step.subject)).length;
      return { where: { ...where, subject }, count };
    });
  });
}

/** `orders.*.paid` for `orders.17.paid`. */
export function withoutIds(subject: string): string {
  const tokens = subject.split('.');
  const words = tokens.map((token) => (WORD.test(token) ? token : '*'));
  // Wildcards alone would also match the service's other subjects.
  return words.every((word) => word === '*' || word === '>') ? subject : words.join('.');
}

function sourceOf(
  { stream, consumer = '', subject, subscription }: Step,
  streams: readonly KnownStream[],
): Source {
  if (stream !== undefined) {
    const isDurable = streams.some(
      (each) => each.name === stream && each.durables.includes(consumer),
    );
    return isDurable ? { stream, consumer } : { stream };
  }
  if (subscription !== undefined) return { subject: withoutIds(subscription) };
  const stored = streams.flatMap(({ subjects }) => subjects).find((each) => matches(each, subject));
  return { subject: stored ?? subject.replace(/\..*/, '.>') };
}

/** One pattern for each kind of subject, with `*` where the subjects have ids. */
function patternsOf(subjects: readonly (readonly string[])[], prefix: string[] = []): string[] {
  const at = prefix.length;
  const longer = subjects.filter(({ length }) => length > at);
  const byToken = groupBy(longer, (tokens) => tokens[at]!);
  const areWords = byToken.size <= WORDS_MAX && [...byToken.keys()].every((key) => WORD.test(key));
  const branches = areWords ? [...byToken] : [['*', longer] as const];
  return [
    ...(longer.length < subjects.length ? [prefix.join('.')] : []),
    ...branches.flatMap(([token, own]) => patternsOf(own, [...prefix, token])),
  ];
}

function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) getOrInsert(groups, keyOf(item), () => []).push(item);
  return groups;
}
