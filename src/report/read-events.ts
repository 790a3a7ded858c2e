/** Reads the events of one run line by line, however many there are, into the data of its report. */
import { attempt, LockstepError, ruleError, usageError } from '../base/errors.js';
import { objectOf, type Json } from '../base/json.js';
import { EVENTS_FILE } from '../io/layout.js';
import { EVENT_SCHEMA } from '../run/events.js';
import { numberOf } from './html/fields.js';
import { ReportBuilder } from './html/report-builder.js';
import type { ReportData } from './html/types.js';

const MIB = 1024 * 1024;
const LINE_MIB_MAX = 64;
/** The `config` event can list millions of gaps. V8's strings end at 512 MiB. */
const CONFIG_MIB_MAX = 500;
/** The characters of a line that an error shows. They include the kind of an event. */
const HEAD = 60;

interface Line {
  readonly number: number;
  readonly text: string;
}

/**
 * Errors: usage, with the line that is not an event of this run; what the input throws.
 *
 * @param name  of the input, for errors
 */
export async function readReport(input: AsyncIterable<string>, name: string): Promise<ReportData> {
  const builder = new ReportBuilder();
  let isEmpty = true;
  let hasRun = false;
  let events = 0;
  /** Only the last line may be broken: a run that was killed can leave half of it. */
  let broken: Line | null = null;
  for await (const { number, text } of linesOf(input, name)) {
    if (text === '') continue;
    if (isEmpty && text === '{') {
      throw ruleError(
        name,
        `this is one JSON document; name a file of events, such as ${EVENTS_FILE}`,
      );
    }
    isEmpty = false;
    if (broken !== null)
      throw usageError(`${name}:${broken.number}`, broken.text, 'an event of lockstep');
    const event = objectOf(attempt((): unknown => JSON.parse(text)));
    const schema = numberOf(event, 'schema');
    if (schema > EVENT_SCHEMA) {
      throw ruleError(
        `${name}:${number}`,
        `a later release wrote this event (schema ${schema}); upgrade lockstep`,
      );
    }
    if (hasRun && event['kind'] === 'run') {
      throw ruleError(
        `${name}:${number}`,
        'a second run begins here; put each run into its own file',
      );
    }
    hasRun ||= event['kind'] === 'run';
    if (!isEvent(event)) broken = { number, text: text.slice(0, HEAD) };
    else if (builder.take(event)) events++;
  }
  if (events > 0) return builder.build();
  if (broken !== null) throw usageError(name, broken.text, 'a file of events');
  const what = isEmpty ? 'is empty' : 'has no event that this release knows';
  throw new LockstepError('usage', `${name}: ${what}`);
}

/**
 * Lines without surrounding white space, which includes a byte order mark. Only a line feed ends an
 * event. Node's readline also splits at U+2028, which may be part of a text.
 */
async function* linesOf(input: AsyncIterable<string>, name: string): AsyncGenerator<Line> {
  let number = 1;
  let rest = '';
  let head = '';
  for await (const text of input) {
    for (const [at, part] of text.split('\n').entries()) {
      if (at > 0) {
        yield { number: number++, text: rest.trim() };
        rest = head = '';
      }
      rest += part;
      head += part.slice(0, HEAD - head.length);
    }
    const most = head.includes('"kind":"config"') ? CONFIG_MIB_MAX : LINE_MIB_MAX;
    if (rest.length > most * MIB) {
      throw ruleError(
        `${name}:${number}`,
        `this line is longer than ${most} MiB; name a file with one event on each line`,
      );
    }
  }
  yield { number, text: rest.trim() };
}

function isEvent({ at, kind }: Json): boolean {
  return Number.isFinite(at) && typeof kind === 'string';
}
