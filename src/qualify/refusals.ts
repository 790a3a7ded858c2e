/** A client does not repeat a message after a permanent error, so no fault excuses one that cannot apply. */
import type { Json } from '../base/json.js';
import { counted } from '../base/text.js';
import { FULL_REFUSAL, limitOf, SIZE_REFUSAL } from './config.js';
import type { History, Refusals } from './discard-new.js';
import { bytesOf, type Published, type Refused } from './ledger.js';
import { configsIn, RECORD_BYTES, RECORD_BYTES_MAX } from './limits.js';
import { BATCH_ID, DUPLICATE } from './publisher.js';
import { countBelow } from './sightings.js';
import { proven } from './symptoms.js';

/** As a pass names the doubtful ones. */
export const PERMANENT_ERRORS = 'some errors of publishes';

const UNMET_EXPECTATION = /wrong last (sequence|msg ID)|expected stream does not match/;

/** `doubtful`: its stream does not explain it, but the servers' own state may, such as their storage. */
type Judgement = 'possible' | 'doubtful' | 'impossible';

/** The most that a server can have counted. */
interface Counts {
  readonly messages: number;
  readonly bytes: number;
}

/** @param sizes  those of the load that it has taken */
export function judgeRefusals(
  { messages, refused, periods }: Pick<History, 'messages' | 'refused' | 'periods'>,
  sizes: readonly number[],
): Refusals {
  const countsAt = countsIn(messages);
  const judgements = refused.map((each): Judgement => {
    const { sentMs, refusedMs = Infinity } = each.message;
    const counts = countsAt(refusedMs);
    const judgeBy = (configs: readonly Json[]): Judgement => judge(each, configs, counts, sizes);
    if (judgeBy(configsIn(periods, sentMs, refusedMs)) === 'possible') return 'possible';
    // A server that starts can have an old configuration for a moment.
    const byAny = judgeBy(periods.map(({ facts }) => facts.config));
    return byAny === 'impossible' ? byAny : 'doubtful';
  });
  const wrong = refused.filter((_, at) => judgements[at] === 'impossible');
  return {
    obstacles: proven('misreported', 'errors', wrong, ({ response }, amount) => {
      return `it has refused ${counted(amount, 'message')} with an error that cannot apply: ${response}`;
    }),
    hasDoubtful: judgements.includes('doubtful'),
  };
}

function judge(
  { message, response }: Refused,
  configs: readonly Json[],
  counts: Counts,
  sizes: readonly number[],
): Judgement {
  if (response === DUPLICATE) return 'possible';
  if (response.includes('batch')) {
    if (!isInBatch(message)) return 'impossible';
    return response.includes('incomplete') ? 'possible' : 'doubtful';
  }
  const isOfLoad = message.headers === undefined;
  const isTooLarge = configs.some((config) => exceeds(message, config));
  if (FULL_REFUSAL.test(response))
    return isTooLarge || configs.some((config) => canBeFull(config, response, counts))
      ? 'possible'
      : 'impossible';
  if (SIZE_REFUSAL.test(response)) {
    if (isTooLarge) return 'possible';
    return !isOfLoad || sizes.includes(message.size) ? 'impossible' : 'doubtful';
  }
  return isOfLoad && UNMET_EXPECTATION.test(response) ? 'impossible' : 'doubtful';
}

function isInBatch({ headers = {} }: Published): boolean {
  return BATCH_ID in headers;
}

/** `max_msg_size` counts the headers and the payload. A batch is also refused for another of its messages. */
function exceeds(message: Published, config: Json): boolean {
  const { size, headerBytes = 0, subject } = message;
  const most = size + headerBytes + (isInBatch(message) ? RECORD_BYTES_MAX : 0);
  const stored = bytesOf(message, subject) + RECORD_BYTES.file + RECORD_BYTES_MAX;
  return most > limitOf(config, 'max_msg_size') || stored > limitOf(config, 'max_bytes');
}

/** Whether it refuses at the limit that this error names, and can have reached that. */
function canBeFull(config: Json, response: string, { messages, bytes }: Counts): boolean {
  if (config['discard'] !== 'new') return false;
  if (response.includes('maximum bytes')) return bytes > limitOf(config, 'max_bytes');
  if (!response.includes('per subject')) return messages > limitOf(config, 'max_msgs');
  const refuses = config['discard_new_per_subject'] === true;
  return refuses && messages > limitOf(config, 'max_msgs_per_subject');
}

/** Counts all that was sent by a time. A server may count a message both as stored and as proposed. */
function countsIn(messages: readonly Published[]): (atMs: number) => Counts {
  const timesMs = messages.map(({ sentMs }) => sentMs);
  const totals = [0];
  for (const { size } of messages) totals.push(totals.at(-1)! + size + RECORD_BYTES_MAX);
  return (atMs) => {
    const count = countBelow(timesMs, atMs + 1);
    return { messages: 2 * count, bytes: 2 * totals[count]! };
  };
}
