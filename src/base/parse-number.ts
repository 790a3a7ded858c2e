/**
 * Digits as people write them: `100000`, `100_000`, `1e5`, `1.5`. A number that means a thousand in
 * one country and a fraction in another is refused, and the error shows both readings.
 */
import { LockstepError } from './errors.js';
import { inOneLine, plain } from './one-line.js';

/** A pattern for any regex engine, because the JSON Schema of scenarios uses it too. */
export const NUMBER = '[0-9]+(?:_[0-9]+)*(?:[.][0-9]+)?(?:[eE][+]?[0-9]+)?';

/** A number without a fraction, or with one that its exponent makes whole. */
export const WHOLE = '[0-9]+(?:_[0-9]+)*(?:[.]0+|(?:[.][0-9]+)?[eE][+]?[0-9]+)?';
/** `1.000` means a thousand in some countries. */
export const GROUPED = '[1-9][0-9]{0,2}[.][0-9]{3}';

/** `1.000` and `1,000`, with or without a unit. */
const GROUP = /^([1-9][0-9]{0,2})([.,])([0-9]{3})(?![0-9.,eE])/;
/** Groups with only one meaning: `1,000,000`, `1'000`. */
const GROUPS =
  /^[0-9]{1,3}(?:([.,])[0-9]{3}\1[0-9]{3}(?:\1[0-9]{3})*|(?:['’ \u00a0\u202f][0-9]{3})+)$/;

/** The value of text that NUMBER matches. */
export function numberOf(text: string): number {
  return Number(text.replaceAll('_', ''));
}

/**
 * Errors: usage, if the text may mean two numbers.
 *
 * @param marks  the ambiguous separators; a point is not ambiguous where fractions are allowed
 */
export function refuseTwoReadings(where: string, text: unknown, marks: '.,' | ','): void {
  const [group, head = '', mark = '', tail = ''] = GROUP.exec(String(text)) ?? [];
  if (group === undefined || !marks.includes(mark)) return;
  const unit = String(text).slice(group.length);
  const fraction = `${Number(`${head}.${tail}`)}${unit}`;
  const readings = `${fraction} or ${head}${tail}${unit}`;
  const message = `${inOneLine(where)}: "${plain(String(text))}" may mean ${readings}`;
  throw new LockstepError('usage', `${message}; write one of them`, { where });
}

/** `; did you mean 1000000?` for digits in groups or with a decimal comma; otherwise empty. */
export function meantNumber(text: unknown): string {
  const written = String(text);
  const isGrouped = GROUPS.test(written);
  const meant = isGrouped
    ? written.replaceAll(/[^0-9]/g, '')
    : written.replace(/^(\d+),(\d)/, '$1.$2');
  return meant === written ? '' : `; did you mean ${plain(meant)}?`;
}
