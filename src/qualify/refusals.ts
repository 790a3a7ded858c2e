/** A client does not repeat a message after a permanent error, so no fault excuses one that cannot apply. */
import type { Json } from '../base/json.js';
import { counted } from '../base/text.js';
import { FULL_REFUSAL, limitOf, SIZE_REFUSAL } from './config.js';
import { bytesOf, type Refused } from './ledger.js';
import { RECORD_BYTES, RECORD_BYTES_MAX } from './limits.js';
import { DUPLICATE } from './publisher.js';
import { proven, type Obstacle } from './symptoms.js';

const UNMET_EXPECTATION = /wrong last (sequence|msg ID)|expected stream does not match/;

/** `doubtful`: its stream does not explain it, but the servers' own state may, such as their storage. */
type Judgement = 'possible' | 'doubtful' | 'impossible';

export interface Refusals {
  readonly obstacles: readonly Obstacle[];
  readonly hasDoubtful: boolean;
}

/**
 * @param configs  all that the stream can have had
 * @param sizes  those of the load that it has taken
 */
export function judgeRefusals(
  refused: readonly Refused[],
  configs: readonly Json[],
  sizes: readonly number[],
): Refusals {
  const judgements = refused.map((each) => judge(each, configs, sizes));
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
  sizes: readonly number[],
): Judgement {
  const isOfLoad = message.headers === undefined;
  if (response === DUPLICATE || (!isOfLoad && response.includes('batch'))) return 'possible';
  const bytes = bytesOf(message, message.subject) + RECORD_BYTES.file;
  // The message of a workload is also refused for another one of its batch.
  const mostBytes = isOfLoad ? bytes : bytes + RECORD_BYTES_MAX;
  const exceeds = (config: Json): boolean =>
    mostBytes > limitOf(config, 'max_msg_size') ||
    bytes + RECORD_BYTES_MAX > limitOf(config, 'max_bytes');
  if (FULL_REFUSAL.test(response))
    return configs.some((config) => exceeds(config) || canBeFull(config, response))
      ? 'possible'
      : 'impossible';
  if (SIZE_REFUSAL.test(response)) {
    if (configs.some(exceeds)) return 'possible';
    return !isOfLoad || sizes.includes(message.size) ? 'impossible' : 'doubtful';
  }
  return isOfLoad && UNMET_EXPECTATION.test(response) ? 'impossible' : 'doubtful';
}

/** Whether it has the limit that this error names. */
function canBeFull(config: Json, response: string): boolean {
  const ofCount = response.includes('per subject') ? 'max_msgs_per_subject' : 'max_msgs';
  const key = response.includes('maximum bytes') ? 'max_bytes' : ofCount;
  return config['discard'] === 'new' && limitOf(config, key) < Infinity;
}
