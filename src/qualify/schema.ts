/** A scenario file with `streams`: stream configurations for real servers, in their own keys. */
import * as z from 'zod';
import { count, duration, line, streamConfig, text } from '../scenario/fields.js';
import { streamFaultSchema } from '../scenario/schema.js';
import { WORKLOAD_NAMES } from './workloads/list.js';

export const LEFT_OUT_MAX = 1_000;

const size = z.union([z.number(), line], 'a size in bytes, such as 128 or 64KiB');

const publish = z
  .strictObject({
    rate: count.optional().describe('at most this many messages a second, up to 1,000; default 20'),
    size: z
      .union([size, z.array(size).min(1)], 'a size such as 128 or 64KiB, or a list of sizes')
      .optional()
      .describe('bytes of payload, at least 16, or a list to pick from at random; default 128'),
    subjects: z
      .array(text)
      .min(1)
      .optional()
      .describe(
        'subjects to pick from; default: those of the stream, with `a`, `b` or a unique word for wildcards',
      ),
  })
  .describe('the messages that lockstep publishes to the stream; not for one that copies others');

const consumer = z.union(
  [
    text,
    z.strictObject({
      info: text.optional().describe('a file with the output of `nats consumer info --json`'),
      config: streamConfig.optional().describe("the server's own keys, as for a stream"),
    }),
  ],
  'a name, or a mapping with info or config',
);

const stream = z.strictObject({
  info: text.optional().describe('a file with the output of `nats stream info NAME --json`'),
  config: streamConfig
    .optional()
    .describe("the server's own keys; they replace those of `info`, and `null` removes one"),
  publish: publish.optional(),
  consumers: z
    .array(consumer)
    .optional()
    .describe(
      'up to 10 durable consumers that lockstep creates and reads; a name means a pull consumer',
    ),
  workloads: z
    .union(
      [z.array(z.enum(WORKLOAD_NAMES)), z.literal('all')],
      `all, or a list of ${WORKLOAD_NAMES.join(', ')}`,
    )
    .optional()
    .describe('what other clients do with the stream: a list, or `all` that fit; default none'),
  fillBlocks: count.optional().describe("replaces the scenario's `fillBlocks` for this stream"),
});

export const streamsScenarioSchema = z.strictObject({
  version: z.literal(1),
  name: text.describe('a one-line description of the scenario'),
  seed: count.optional().describe('the seed for messages, targets and time ranges; default 1'),
  servers: count.optional().describe('the cluster size: 1, 3 or 5; default 3'),
  streams: z.array(stream).min(1).describe('the streams and mirrors, up to 200'),
  leftOut: z
    .array(text)
    .max(LEFT_OUT_MAX)
    .optional()
    .describe('your streams and consumers that this scenario lacks; a pass names them'),
  faults: z
    .union([z.array(streamFaultSchema), z.literal('generated')])
    .optional()
    .describe('a list of faults, or `generated` for random ones from the seed'),
  fillBlocks: count
    .optional()
    .describe(
      'fill this many storage blocks of each stream before the faults, up to 10; default 0, in `nats compare` 3',
    ),
  duration: duration
    .optional()
    .describe('publish for at least this long, and until 2 s after the faults; default 5s'),
  timeLimit: duration.optional().describe('ends the run as inconclusive; default 10m'),
  expect: z
    .strictObject({
      stallAtMost: duration
        .optional()
        .describe(
          'the longest time without progress after the faults; default 40s, for mirrors and sources 90s',
        ),
    })
    .optional(),
});

/** For editors. It checks the keys and the types of their values. */
export function streamsJsonSchema(): unknown {
  return z.toJSONSchema(streamsScenarioSchema);
}

export type StreamsScenario = z.infer<typeof streamsScenarioSchema>;
export type StreamText = StreamsScenario['streams'][number];
export type ConsumerText = z.infer<typeof consumer>;
export type StreamFault = z.infer<typeof streamFaultSchema>;
