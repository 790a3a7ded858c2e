/** Makes text of unknown origin safe for one line of an error. */

const SHOWN_MAX = 120;
/**
 * Characters that control a terminal, break a line, are invisible or change the text direction.
 * Also the second `#` of `##vso[`, which a CI system executes anywhere in a line.
 */
export const OBEYED = /[\p{Cc}\p{Cf}\u2028\u2029]|(?<=#)#(?=\w*\[)/gu;

/** Returns the text in one line. Control characters and invisible ones become escapes. */
export function inOneLine(text: string): string {
  return text.replace(OBEYED, (found) => `\\u{${found.codePointAt(0)!.toString(16)}}`);
}

/** The same, with a limited length. */
export function plain(text: string): string {
  return inOneLine(text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}…` : text);
}
