/** Tells requests apart by their words, such as a command, a table or a path, but not by ids and numbers. */
import { digestOf } from '../proxy/digest.js';

/** Only the beginning of a request counts. */
export const WORDING_BYTES = 4_096;
/** These name the call. Later ones may be data, such as the name of a customer. */
const LEADING_WORDS = 5;

const WORD = /^([A-Z]{3,}|[A-Za-z][a-z]{2,}([A-Z][a-z]+)*)$/;
/** A part of a UUID has no digit now and then. */
const HEX = /^[a-f]{4,}$/i;
/** The types of TLS records, which the major version 3 follows. */
const TLS = { first: 20, last: 23, version: 3 };

/** The digests of its leading words and of all its words. Empty: TLS hides them. */
export function wordingsOf(request: Buffer): string[] {
  const [type = 0, version] = request;
  if (type >= TLS.first && type <= TLS.last && version === TLS.version) return [];
  const tokens = request.toString('latin1', 0, WORDING_BYTES).split(/[^a-z\d]+/i);
  // The limit cuts the last word at a place that the length of the ids decides.
  if (request.length >= WORDING_BYTES) tokens.pop();
  const words = [...new Set(tokens.filter((each) => WORD.test(each) && !HEX.test(each)))];
  return [words.slice(0, LEADING_WORDS), words].map((each) => digestOf(each.join()));
}
