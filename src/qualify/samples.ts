/** The subjects that the load makes from the patterns of a stream, and from the filters that read it. */
import { matches } from '../verify/selection.js';
import { filled, isOpenEnded } from './config.js';

/** Subjects that match a pattern. */
export function examplesOf(pattern: string): string[] {
  return ['a', 'b'].map((token) => filled(pattern, token));
}

/** Subjects that a filter matches, and near misses: one is a token deeper, and one has a longer last word. */
export function samplesOf(filter: string): string[] {
  const tokens = filter.split('.');
  const word = tokens.findLastIndex((token) => token !== '*' && token !== '>');
  const longer = tokens.map((token, at) => (at === word ? `${token}x` : token)).join('.');
  return [...examplesOf(filter), `${filled(filter, 'b')}.x`, filled(longer, 'a')];
}

/** Whether the pattern matches each subject that the filter does. */
export function covers(pattern: string, filter: string): boolean {
  const deeper = isOpenEnded(filter) ? [`${filled(filter, 'b')}.x`] : [];
  return [...examplesOf(filter), ...deeper].every((subject) => matches(pattern, subject));
}
