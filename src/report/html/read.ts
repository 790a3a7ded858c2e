/** Reads events line by line, however many there are, into the story of their run. */
import { attempt, LockstepError, usageError } from '../../base/errors.js';
import { objectOf, type Json } from '../../base/json.js';
import { ReportBuilder } from './report-builder.js';
import type { Story } from './types.js';

/**
 * Errors: usage, with the line that is not an event; what the input throws.
 *
 * @param name  of the input, for errors
 */
export async function readStory(input: AsyncIterable<string>, name: string): Promise<Story> {
  const teller = new ReportBuilder();
  let number = 0;
  let events = 0;
  let broken: string | null = null;
  for await (const line of linesOf(input)) {
    number++;
    // A run that was killed may leave half of its last line.
    if (broken !== null) throw usageError(`${name}:${number - 1}`, broken, 'an event of lockstep');
    const event = eventOf(number === 1 ? line.replace(/^\u{feff}/u, '') : line);
    if (event === null) broken = line.slice(0, 60);
    else if (teller.take(event)) events++;
  }
  if (events > 0) return teller.story();
  if (broken !== null) throw usageError(name, broken, 'a file of events');
  const what = number === 0 ? 'is empty' : 'has no event that this release knows';
  throw new LockstepError('usage', `${name}: ${what}`);
}

/**
 * Only a line feed ends an event. Node's readline also splits at U+2028, which may be part of a
 * text.
 */
async function* linesOf(input: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = '';
  for await (const text of input) {
    const [first = '', ...others] = text.split('\n');
    rest += first;
    for (const line of others) {
      yield rest;
      rest = line;
    }
  }
  if (rest !== '') yield rest;
}

/** Null: the line is not an event, which has a kind and a time. */
function eventOf(line: string): Json | null {
  const event = objectOf(attempt((): unknown => JSON.parse(line)));
  return Number.isFinite(event['at']) && typeof event['kind'] === 'string' ? event : null;
}
