/** The events of a service test or of a run with `streams` as rows of a table. A long test keeps those near its findings. */
import { textOf, type Json } from '../../base/json.js';
import { numberOrNull } from './fields.js';
import type { TraceRow } from './types.js';

/** The rows kept before and after each fault and each frame of a message in question. */
const CONTEXT = 25;
/** Beyond this, only the frames of a message in question are kept, up to twice as many rows. */
const ROWS_MAX = 1_000;
const TEXT_MAX = 300;

const ACTIONS = new Map([
  ['delivery', 'received it'],
  ['message', 'received it'],
  ['request', 'received it as a request'],
  ['ack', 'acknowledged it'],
  ['nak', 'asked for a redelivery'],
  ['term', 'terminated it'],
  ['publish', 'published it'],
  ['publishAck', 'was told that it is stored'],
  ['refusal', 'was told that no stream takes it'],
  ['reply', 'replied to it'],
  ['error', 'replied with an error, or not at all'],
]);
const LOSSES = new Map([
  ['delivery', 'missed it, because the delivery was lost'],
  ['message', 'missed it, because the delivery was lost'],
  ['request', 'missed it, because the request was lost'],
  ['publishAck', 'was not told that it is stored, because the response was lost'],
]);

interface Circumstances {
  readonly attempt: number | null;
  readonly isLost: boolean;
  readonly isEarly?: boolean;
  readonly dependency?: string;
  readonly exchange?: number | null;
}

/** What a service did with a message, to follow the name of the service. */
export function actionText(frame: string, given: Circumstances): string {
  const { attempt, isLost, isEarly = false, dependency = '' } = given;
  const exchange = `exchange ${given.exchange ?? 1} with ${dependency}`;
  if (frame === 'exchange') return `began ${exchange}${isLost ? ', but its request was lost' : ''}`;
  if (frame === 'exchangeResponse') return `missed the response, though ${dependency} had sent it`;
  const action = ACTIONS.get(frame) ?? frame;
  if (isLost) return LOSSES.get(frame) ?? `${action}, but the ${frame} was lost`;
  const isAgain = frame === 'delivery' && attempt !== null && attempt > 1;
  const early = isEarly ? ', which lockstep asked for early' : '';
  return isAgain ? `${action} again (delivery ${attempt}${early})` : action;
}

type Entry = Omit<TraceRow, 'omitted'> & { readonly index: number };

export class Trace {
  readonly #kept: Entry[] = [];
  readonly #recent: Entry[] = [];
  #count = 0;
  /** Entries below this index follow an important one closely. */
  #keepBelow = 0;
  #isShown = false;

  add(atMs: number, event: Json): void {
    const row = rowOf(event);
    if (row === null) return;
    const { kind } = row;
    this.#isShown ||= event['kind'] === 'frame' || kind === 'log' || kind === 'leader';
    const entry = {
      ...{ atMs, kind, index: this.#count++, who: textOf(event['slot']) },
      message: textOf(event['message']).slice(0, TEXT_MAX),
      text: row.text.slice(0, TEXT_MAX),
    };
    if (kind === 'suspect' || kind === 'fault') {
      for (const earlier of this.#recent.splice(0)) this.#keep(earlier);
      this.#keepBelow = this.#count + CONTEXT;
    }
    if (entry.index < this.#keepBelow || kind === 'leader') this.#keep(entry);
    else if (this.#recent.push(entry) > CONTEXT) this.#recent.shift();
  }

  /** Empty for a mirror scenario. */
  rows(): TraceRow[] {
    if (!this.#isShown) return [];
    const entries = [...this.#kept, ...this.#recent].sort((one, other) => one.index - other.index);
    return entries.map(({ index, ...row }, at) => {
      return { ...row, omitted: index - (entries[at - 1]?.index ?? -1) - 1 };
    });
  }

  #keep(entry: Entry): void {
    if (this.#kept.length < (entry.kind === 'suspect' ? 2 : 1) * ROWS_MAX) this.#kept.push(entry);
  }
}

function rowOf(event: Json): Pick<TraceRow, 'kind' | 'text'> | null {
  const field = (name: string): string => textOf(event[name]);
  switch (event['kind']) {
    case 'frame':
      return {
        kind: event['isSuspect'] === true ? 'suspect' : 'frame',
        text: actionText(field('frame'), {
          attempt: numberOrNull(event, 'attempt'),
          isLost: event['isLost'] === true,
          isEarly: event['isEarly'] === true,
          dependency: field('dependency'),
          exchange: numberOrNull(event, 'exchange'),
        }),
      };
    case 'log':
      return { kind: 'log', text: field('text') };
    case 'leader': {
      const what = field('consumer') === '' ? 'stream' : `consumer ${field('consumer')} of`;
      return { kind: 'leader', text: `leads ${what} ${field('stream')}` };
    }
    case 'process':
      return { kind: 'process', text: field('reason') || field('state') };
    case 'fault':
      return {
        kind: 'fault',
        text: `${field('fault')}${field('state') === 'healed' ? ' ends' : ''}`,
      };
    default:
      return null;
  }
}
