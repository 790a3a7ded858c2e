/** A client does not repeat a message after a permanent error, so no fault excuses one that cannot apply. */
import type { Json } from '../base/json.js';
import { counted } from '../base/text.js';
import { FULL_REFUSAL, limitOf, SIZE_REFUSAL } from './config.js';
import { isCalm, type History, type Refusals } from './discard-new.js';
import { bytesOf, type Published, type Refused } from './ledger.js';
import { configsIn, RECORD_BYTES, RECORD_BYTES_MAX } from './limits.js';
import { DUPLICATE, isInBatch } from './publisher.js';
import { countBelow } from './sightings.js';
import { proven } from './symptoms.js';

/** As a pass names the doubtful ones. */
export const PERMANENT_ERRORS = 'some errors of publishes';

/** A response begins with its subject, which has no blanks. */
const OF_A_BATCH = 'atomic publish ';
const INCOMPLETE = 'batch is incomplete';
const UNMET_EXPECTATION = /wrong last (sequence|msg ID)|expected stream does not match/;

/** `doubtful`: its stream does not explain it, but the servers' own state may, such as their storage. */
type Judgement = 'possible' | 'doubtful' | 'impossible';

/** The most that a server can have counted. */
interface Counts {
  readonly messages: number;
  readonly bytes: number;
}

interface Known extends Counts {
  readonly sizes: readonly number[];
  /** Whether no fault can have lost a message. */
  readonly isCalm: boolean;
}

/** @param sizes  those of the load that it has taken */
export function judgeRefusals(
  history: Pick<History, 'messages' | 'refused' | 'periods' | 'disturbances'>,
  sizes: readonly number[],
): Refusals {
  const { messages, refused, periods } = history;
  const countsAt = countsIn(messages);
  const judgements = refused.map((each): Judgement => {
    const { sentMs, refusedMs = Infinity } = each.message;
    const known = { ...countsAt(refusedMs), sizes, isCalm: isCalm(sentMs, refusedMs, history) };
    const judgeBy = (configs: readonly Json[]): Judgement => judge(each, configs, known);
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

function judge({ message, response }: Refused, configs: readonly Json[], known: Known): Judgement {
  if (response === DUPLICATE) return 'possible';
  const isTooLarge = configs.some(
    (each) => exceedsSize(message, each) || exceedsBytes(message, each),
  );
  if (response.includes(OF_A_BATCH)) {
    if (!isInBatch(message)) return 'impossible';
    return response.includes(INCOMPLETE) && (isTooLarge || !known.isCalm) ? 'possible' : 'doubtful';
  }
  if (FULL_REFUSAL.test(response))
    return configs.some((each) => exceedsBytes(message, each) || canBeFull(each, response, known))
      ? 'possible'
      : 'impossible';
  const isOfLoad = message.headers === undefined;
  if (SIZE_REFUSAL.test(response)) {
    if (isTooLarge) return 'possible';
    return !isOfLoad || known.sizes.includes(message.size) ? 'impossible' : 'doubtful';
  }
  return isOfLoad && UNMET_EXPECTATION.test(response) ? 'impossible' : 'doubtful';
}

/** It counts the headers and the payload. In a batch, the commit is the largest message. */
function exceedsSize({ size, headerBytes = 0 }: Published, config: Json): boolean {
  return size + headerBytes > limitOf(config, 'max_msg_size');
}

function exceedsBytes(message: Published, config: Json): boolean {
  const most = bytesOf(message, message.subject) + RECORD_BYTES.file + RECORD_BYTES_MAX;
  return most > limitOf(config, 'max_bytes');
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
