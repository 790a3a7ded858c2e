/**
 * Subjects of NATS as users give them. In the protocol they stand in a line, between spaces. Text
 * that could end the line or the word, or has a special meaning, is refused in flags, files and
 * contexts.
 */
import { refusal } from '../../io/usage-errors.js';

/** One word of a subject: no white space, invisible characters, dots or wildcards. */
const TOKEN = /^[^\p{C}\p{Z}\s.*>]+$/u;
/** The server's limit for a name. Together with the rest of a request it stays within one line. */
const LENGTH_MAX = 255;
/** Characters that the server also refuses in the name of a stream. */
const PATH = /[/\\]/;

/** The subjects that a connection takes. */
export interface SubjectsGiven {
  readonly jsDomain?: string | undefined;
  readonly jsApiPrefix?: string | undefined;
  readonly inboxPrefix?: string | undefined;
}

/** Leaves out fields that were not given, and the last dot of a prefix. Errors: usage. */
export function subjectsOf(
  given: SubjectsGiven,
  where: Readonly<Record<keyof SubjectsGiven, string>>,
): { readonly [Field in keyof SubjectsGiven]?: string } {
  const { jsDomain, jsApiPrefix, inboxPrefix } = given;
  return {
    ...(jsDomain === undefined ? {} : { jsDomain: subjectToken(where.jsDomain, jsDomain) }),
    ...(jsApiPrefix === undefined
      ? {}
      : { jsApiPrefix: subjectPrefix(where.jsApiPrefix, jsApiPrefix) }),
    ...(inboxPrefix === undefined
      ? {}
      : { inboxPrefix: subjectPrefix(where.inboxPrefix, inboxPrefix) }),
  };
}

export function isStreamName(text: string): boolean {
  return isShort(text) && TOKEN.test(text) && !PATH.test(text);
}

function subjectToken(where: string, text: string): string {
  if (isShort(text) && TOKEN.test(text)) return text;
  throw refused(where, text, 'one word of a subject: no space, dot or wildcard');
}

function subjectPrefix(where: string, text: string): string {
  const prefix = text.replace(/\.$/, '');
  if (isShort(prefix) && prefix.split('.').every((token) => TOKEN.test(token))) return prefix;
  throw refused(where, text, 'a prefix of subjects such as a.b: no space, empty word or wildcard');
}

function isShort(text: string): boolean {
  return text.length <= LENGTH_MAX;
}

function refused(where: string, text: string, expected: string): Error {
  return refusal(where, text, isShort(text) ? expected : `at most ${LENGTH_MAX} characters long`);
}
