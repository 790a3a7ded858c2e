/**
 * The schemas of a fault's value and parameters. They stand apart from the rows of the kinds, which
 * every replica's thread loads: zod would double the time of its start.
 */
import * as z from 'zod';
import { chance, count, duration, durations, line, text } from '../fields.js';
import { ANSWER_FAULTS, DELIVERY_FAULTS, FALSEHOODS } from './corruptions.js';

/** Values after a kind that name neither a member nor links. */
export const VALUES = {
  answerFault: z.enum(ANSWER_FAULTS),
  deliveryFault: z.enum(DELIVERY_FAULTS),
  sequences: z.union([z.number(), text], 'sequences such as 200..300, or next:50'),
  sequence: z.union([z.number(), line], 'a sequence, or next:N'),
  count,
} as const;

/**
 * Each parameter with its meaning. The rows of the kinds list who takes it, and its default there.
 */
export const PARAMETERS = {
  to: text.describe('the next leader'),
  for: duration.describe('how long it lasts'),
  by: duration.describe('the added delay'),
  factor: z.union([z.number(), line], 'a factor').describe('how many times as fast'),
  restartAfter: duration.describe(
    'restarts the replica from its journal this long after the crash; default: it stays down',
  ),
  lameDuck: z
    .boolean('true or false; write stop: leader, lameDuck: true')
    .describe('the server hands over its leaderships and clients first'),
  systemDelay: duration.describe(
    'on real servers, the routes of the system account resume this much later than the others',
  ),
  part: z.enum(['tail', 'head']).describe('the newest files or the oldest one'),
  entries: count.describe('the limit of proposed entries that are not applied'),
  times: count.describe('how many proposals, requests or deliveries; or else: rate'),
  rate: chance.describe('the probability of each failure while the fault lasts, instead of times'),
  code: z.enum(['overrun', 'writeFailed']).describe('the error'),
  onRefusedSkip: z
    .enum(['rollBack', 'ignore'])
    .describe('ignore: the leader goes on, as nats-server did before pull request 8152'),
  onMismatch: z
    .enum(['retry', 'wait'])
    .describe('wait: no retry at once, as in nats-server before pull request 8152'),
  between: z
    .enum(['peers', 'origin', 'all'])
    .describe('links to other members, to the origin, or both'),
  way: z.enum(['both', 'in', 'out']).describe('incoming messages, outgoing messages or both'),
  says: z.enum(FALSEHOODS).describe('the false claim about it'),
  latency: durations.describe('the added delay, or a range such as 1ms..20ms'),
  loss: chance.describe('the probability that a message is dropped'),
  duplicate: chance.describe('the probability that a message is duplicated'),
  reorder: chance.describe('the probability that a message is reordered'),
} as const satisfies Readonly<Record<string, z.ZodType>>;

export type Parameter = keyof typeof PARAMETERS;

/** The parameters of one fault as written. */
export type ParameterTexts = {
  readonly [P in Parameter]?: z.infer<(typeof PARAMETERS)[P]> | undefined;
};
