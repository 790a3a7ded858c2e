/** Numbers, times and names as text in reports for people. */
import { OBEYED } from './one-line.js';

export { duration } from './duration-text.js';

/** Length of the longest section title. */
const SECTION = 9;

/** `1234567` as `1,234,567`. */
export function grouped(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** `1 seed`, `2,000 seeds`. */
export function counted(count: number, thing: string): string {
  return `${grouped(count)} ${thing}${count === 1 ? '' : 's'}`;
}

/**
 * Escapes what a terminal or a CI system would obey in text of a user or a server. A printed line
 * must begin with a word of lockstep's own, never with such text: there even `::error` is a
 * command.
 */
export function printable(text: string): string {
  return text.replace(OBEYED, (found) => {
    const code = found.codePointAt(0)!.toString(16);
    return code.length <= 2 ? `\\x${code.padStart(2, '0')}` : `\\u{${code}}`;
  });
}

/** One line of JSON, with escapes for the same characters. */
export function jsonLine(value: unknown): string {
  const text = JSON.stringify(value).replace(OBEYED, (found) =>
    Array.from({ length: found.length }, (_, at) => {
      return `\\u${found.charCodeAt(at).toString(16).padStart(4, '0')}`;
    }).join(''),
  );
  return `${text}\n`;
}

/** JSON for a file that people read too. */
export function jsonFile(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}

/** Ends each line with a newline. Nothing is escaped. */
export function joinLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}

/** Lines as they are printed. Names that others chose stay text, whatever they contain. */
export function printed(lines: readonly string[]): string {
  return joinLines(lines.map(printable));
}

/** Columns wide enough for their cells; those of `right` are aligned to the right. */
export function table(rows: readonly (readonly string[])[], right = new Set<number>()): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [at, cell] of row.entries()) widths[at] = Math.max(widths[at] ?? 0, cell.length);
  }
  return rows.map((row) =>
    row
      .map((cell, at) => (right.has(at) ? cell.padStart(widths[at]!) : cell.padEnd(widths[at]!)))
      .join('  ')
      .trimEnd(),
  );
}

/** `5`, or `1,000 to 2,000`. */
export function groupedRange({ first, last }: Readonly<Record<'first' | 'last', number>>): string {
  return first === last ? grouped(first) : `${grouped(first)} to ${grouped(last)}`;
}

/** A server's counts of a stream: `1 to 20, 20 messages`, or `0 messages after 20`. */
export function countsText(state: {
  readonly first_seq: number;
  readonly last_seq: number;
  readonly messages: number;
}): string {
  if (state.messages === 0) return `0 messages after ${grouped(state.last_seq)}`;
  const range = { first: state.first_seq, last: state.last_seq };
  return `${groupedRange(range)}, ${counted(state.messages, 'message')}`;
}

/** Lines under one title, which is printed before the first line. */
export function section(title: string, texts: readonly string[]): string[] {
  return texts.map((text, at) => `${(at === 0 ? title : '').padEnd(SECTION)} ${text}`);
}

/** Quotes a word of a command for a shell. */
export function quoted(word: string): string {
  return /^[\w./:=,+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** `n1`, `n1 and n2`, `n1, n2 and n3`. */
export function listed(words: readonly string[]): string {
  if (words.length < 2) return words.join('');
  return `${words.slice(0, -1).join(', ')} and ${words.at(-1)!}`;
}
