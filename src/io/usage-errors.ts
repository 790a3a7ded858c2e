/** Errors about what a user wrote: one line each, with "did you mean" if a typo is likely. */
import { closest, distance } from 'fastest-levenshtein';
import { LockstepError } from '../base/errors.js';
import { plain } from '../base/one-line.js';

/** Characters that would break a line. */
const BREAKING = /[\p{Cc}\u2028\u2029]/u;
/** How many letters identify a word by its beginning. */
const BEGINNING = 3;
const LISTED_MAX = 6;

/** `; did you mean X?` if one of the known words may be meant, otherwise nothing. */
export function nearest(word: string, words: readonly string[]): string {
  const known = meant(word, words);
  return known === undefined ? '' : `; did you mean ${known}?`;
}

/** As `nearest`, but if none is near, it names all of a few. */
export function nearestOrAll(word: string, words: readonly string[]): string {
  const isFew = words.length > 0 && words.length <= LISTED_MAX;
  return nearest(word, words) || (isFew ? `; write one of ${words.join(', ')}` : '');
}

/**
 * The known word that is a typo away, has the same letters in another order, begins like this, or
 * ends with it, as `trialTimeout` does with `timeout`.
 */
export function meant(word: string, words: readonly string[]): string | undefined {
  if (words.length === 0) return undefined;
  const best = closest(word, words);
  const slip = Math.max(1, Math.floor(best.length / 3));
  const isNear = distance(word.toLowerCase(), best.toLowerCase()) <= slip;
  return isNear
    ? best
    : (words.find((known) => isMixedUp(known, word) || begins(known, word)) ??
        words.find((known) => ends(known, word)));
}

/**
 * Checks the options of a call that a compiler may not have checked. Errors: usage, with the first
 * unknown key.
 */
export function checkKeys(where: string, options: object, known: readonly string[]): void {
  const slip = Object.keys(options).find((key) => !known.includes(key));
  if (slip !== undefined) throw refusal(where, slip, `a known option${nearestOrAll(slip, known)}`);
}

function isMixedUp(known: string, word: string): boolean {
  return lettersOf(known) === lettersOf(word);
}

function lettersOf(word: string): string {
  return Array.from(word.toLowerCase()).sort().join('');
}

function begins(known: string, word: string): boolean {
  return word.length >= BEGINNING && known.toLowerCase().startsWith(word.toLowerCase());
}

function ends(known: string, word: string): boolean {
  return word.length >= BEGINNING && known.endsWith(word.charAt(0).toUpperCase() + word.slice(1));
}

export function isOneLine(text: string): boolean {
  return !BREAKING.test(text);
}

/** A usage error about a value of any type, in one line. `where` may be empty. */
export function refusal(where: string, found: unknown, expected: string): LockstepError {
  const shown = typeof found === 'string' ? `"${plain(found)}"` : shapeOf(found);
  const isMissing = where !== '' && found === undefined;
  const message = isMissing ? `missing, expected ${expected}` : `${shown} is not ${expected}`;
  return new LockstepError('usage', where === '' ? message : `${where}: ${message}`, {
    where,
    expected,
  });
}

/** Errors: usage, with the place of the first item that is no text or does not match. */
export function checkTexts(where: string, list: unknown, item: string, pattern = /./): void {
  if (!Array.isArray(list)) throw refusal(where, list, `a list; write each item as ${item}`);
  for (const [at, each] of list.entries()) {
    if (typeof each !== 'string' || !pattern.test(each))
      throw refusal(`${where}[${at}]`, each, item);
  }
}

/** Lists and mappings may be endless, or contain themselves, so they are named, not shown. */
function shapeOf(found: unknown): string {
  if (found === undefined || found === null) return 'nothing';
  if (Array.isArray(found)) return found.length === 0 ? 'an empty list' : 'a list';
  if (typeof found === 'object') return 'a mapping';
  const isPrinted = typeof found === 'number' || typeof found === 'boolean';
  return isPrinted ? String(found) : `a ${typeof found}`;
}
