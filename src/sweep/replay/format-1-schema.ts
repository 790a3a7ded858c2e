/**
 * The schema of the replay files of the first release, JSON with `format: 1`. Faults have other
 * names there, and members are positions from 0.
 */
import * as z from 'zod';
import { MOMENT_NAMES } from '../../scenario/faults/failpoints.js';
import {
  count,
  messageFaultSchema,
  foundSchema,
  linkSchema,
  loadSchema,
  timeMs,
  timeUs,
  tuningSchema,
  whole,
} from '../../scenario/sim-block.js';
import { ANSWER_FAULTS, DELIVERY_FAULTS, FALSEHOODS } from '../../scenario/faults/corruptions.js';

const REPLICAS_MAX = 9;
const position = whole(0, REPLICAS_MAX - 1);
const line = z.string().regex(/^[^\p{Cc}\u2028\u2029]+$/u);
const forMs = timeMs;
const restartMs = timeMs;
const times = count;
const way = z.enum(['both', 'in', 'out']);

/** A kind of fault with its parameters. */
function kindOf<K extends string, S extends z.core.$ZodLooseShape>(kind: K, shape: S) {
  return z.strictObject({ kind: z.literal(kind), ...shape });
}

const action = z.discriminatedUnion(
  'kind',
  [
    kindOf('failPropose', { times, code: z.enum(['overrun', 'writeFailed']) }),
    kindOf('dropConsumer', {}),
    kindOf('stepDown', {
      to: z.union([z.literal('best'), z.null(), position], 'best, null or a position'),
    }),
    kindOf('flap', {}),
    kindOf('overrun', { entries: whole(0) }),
    kindOf('freeze', { forMs }),
    kindOf('clockRate', { byPerMille: whole(-900, 9_000), forMs }),
    kindOf('kill', { restartMs }),
    kindOf('killAll', { restartMs }),
    kindOf('wipe', {}),
    kindOf('failWrite', { restartMs }),
    kindOf('failSync', { restartMs }),
    kindOf('tornTail', { restartMs }),
    kindOf('slowDisk', { writeUs: timeUs, forMs }),
    kindOf('isolate', { way, forMs }),
    kindOf('partition', { mask: whole(0, 511), way: z.enum(['both', 'out']), forMs }),
    kindOf('topology', { shape: z.enum(['ring', 'bridge', 'spurs']), shift: position, forMs }),
    kindOf('clog', { way, forMs }),
    kindOf('echo', { times, afterMs: timeMs }),
    kindOf('falsify', { how: z.enum(FALSEHOODS), forMs }),
    kindOf('misorder', {}),
    kindOf('cutOrigin', { forMs }),
    kindOf('clogOrigin', { forMs }),
    kindOf('refuseOpening', { times }),
    kindOf('spoilAnswer', { how: z.enum(ANSWER_FAULTS), times }),
    kindOf('spoilDelivery', { how: z.enum(DELIVERY_FAULTS), times }),
    kindOf('delayAnswer', { times, byMs: timeMs }),
    kindOf('loseDeliveries', { times }),
    kindOf('repeatDeliveries', { times }),
    kindOf('stallOrigin', { forMs }),
    kindOf('delete', { first: whole(1), last: whole(1) }),
    kindOf('expire', { count, times, everyMs: timeMs }),
    kindOf('recreate', { messages: count }),
  ],
  'a kind of fault',
);

const fault = z.strictObject({
  id: line.exactOptional(),
  atMs: timeMs,
  when: z.enum(MOMENT_NAMES).exactOptional(),
  target: z.union([z.literal('leader'), position], 'leader or a position'),
  action,
});

const planSchema = z.strictObject({
  seed: whole(0),
  replicas: whole(1, REPLICAS_MAX),
  election: z.enum(['conductor', 'timers', 'both']),
  skip: z.enum(['entries', 'range']),
  timeScale: z.number('a number').min(0.001, 'a number from 0.001').max(10, 'a number up to 10'),
  tuning: tuningSchema.exactOptional(),
  load: loadSchema.exactOptional(),
  origin: z.strictObject({
    kind: z.literal('synthetic'),
    messages: count,
    size: whole(0, 1e9),
    rate: z.union([z.null(), count], 'messages a second, or null'),
    gaps: z.array(z.strictObject({ after: whole(0, 1e9), count })),
  }),
  conditions: z.strictObject({
    peers: linkSchema,
    origin: linkSchema,
    control: linkSchema,
    writeMinUs: timeUs,
    writeMaxUs: timeUs,
    turnUs: timeUs,
    driftPerMille: whole(0, 500),
  }),
  faults: z.array(fault),
  fates: z.array(messageFaultSchema).exactOptional(),
  safetyMs: timeMs,
  core: z.array(position),
  sentinelAfterMs: timeMs.exactOptional(),
  beyondQuorum: z.boolean().exactOptional(),
});

const VERDICTS = foundSchema.shape.verdict.options;

export const firstSchema = z.strictObject({
  format: z.literal(1),
  lockstep: line,
  about: line,
  expect: z.enum(['held', ...VERDICTS]),
  failure: z.strictObject({ verdict: z.enum(VERDICTS), property: line, text: line }),
  shrunk: z
    .strictObject({
      from: z.int().min(0),
      to: z.int().min(0),
      candidates: z.int().min(0),
      end: z.enum(['minimal', 'candidates', 'time']),
    })
    .exactOptional(),
  plan: planSchema,
});

export type FirstPlan = z.infer<typeof planSchema>;
export type FirstFault = z.infer<typeof fault>;
export type FirstAction = FirstFault['action'];
