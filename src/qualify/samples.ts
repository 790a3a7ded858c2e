/** The subjects that the load makes from the patterns of a stream, and from the filters that read it. */
import { matches } from '../verify/selection.js';
import { filled } from './config.js';

/** Each pair of filters can overlap, and the load has to come back to each of its subjects. */
const OVERLAPS_MAX = 8;

export interface Samples {
  readonly subjects: readonly string[];
  /** Patterns from which subjects are made that are used only once. */
  readonly wildcards: readonly string[];
}

export function samplesOf(patterns: readonly string[], filters: readonly string[]): Samples {
  const distinct = [...new Set(filters)];
  const taken = (filter: string): string[] =>
    patterns.flatMap((pattern) => commonTo(pattern, filter) ?? []);
  const overlaps = distinct
    .flatMap((one, at) => distinct.slice(0, at).flatMap((other) => commonTo(one, other) ?? []))
    .filter((overlap) => !distinct.includes(overlap));
  const selected = distinct.flatMap(taken);
  const subjects = [
    ...patterns.flatMap(examplesOf),
    ...selected.flatMap((filter) => [...examplesOf(filter), ...edgesOf(filter)]),
    ...overlaps
      .flatMap(taken)
      .slice(0, OVERLAPS_MAX)
      .map((overlap) => filled(overlap, 'a')),
  ];
  return {
    subjects: [...new Set(subjects)].filter((each) => patterns.some((own) => matches(own, each))),
    wildcards: [...new Set([...patterns, ...selected])].filter(
      (each) => filled(each, 'a') !== each,
    ),
  };
}

/** Subjects that match a pattern. */
export function examplesOf(pattern: string): string[] {
  return ['a', 'b'].map((token) => filled(pattern, token));
}

/** One subject is a token deeper, and one lacks the last. Each word is made longer, and the last also shorter and of the other case. */
function edgesOf(filter: string): string[] {
  const tokens = filter.split('.');
  const last = tokens.findLastIndex((token) => !isWildcard(token));
  const others = tokens.flatMap((token, at) => {
    if (isWildcard(token)) return [];
    const upper = token.toUpperCase();
    const ofLast = [token.replace(/.$/u, ''), upper === token ? token.toLowerCase() : upper];
    return [`${token}x`, ...(at === last ? ofLast : [])]
      .filter((word) => word !== '' && !isWildcard(word))
      .map((word) => tokens.with(at, word));
  });
  const parent = tokens.length > 1 ? [tokens.slice(0, -1)] : [];
  return [
    `${filled(filter, 'b')}.x`,
    ...[...parent, ...others].map((each) => filled(each.join('.'), 'a')),
  ];
}

/** Returns a pattern for the subjects that both patterns match, or null if they share no subject. */
export function commonTo(one: string, other: string): string | null {
  const [ones, others] = [one.split('.'), other.split('.')];
  const common: string[] = [];
  for (const [at, token] of ones.entries()) {
    const partner = others[at];
    if (partner === undefined) return null;
    if (token === '>' || partner === '>')
      return [...common, ...(token === '>' ? others : ones).slice(at)].join('.');
    if (token !== partner && token !== '*' && partner !== '*') return null;
    common.push(token === '*' ? partner : token);
  }
  return ones.length === others.length ? common.join('.') : null;
}

function isWildcard(token: string): boolean {
  return token === '*' || token === '>';
}
