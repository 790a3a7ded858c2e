/**
 * Values as written in a scenario file. Only their form is checked here; base/units.ts parses them.
 */
import * as z from 'zod';

/** Text appears in errors and reports, so characters that break a line are refused. */
const IN_ONE_LINE = /^[^\u0000-\u001f\u007f-\u009f\u2028\u2029]*$(?!\n)/u;
export const line = z.string().regex(IN_ONE_LINE);
export const text = line.min(1);
/** Text for which a value of another type is refused with what to write. */
export const word = (expected: string): z.ZodString => z.string(expected).regex(IN_ONE_LINE).min(1);
export const duration = z
  .string('a duration with its unit, such as 250ms or 2s')
  .regex(IN_ONE_LINE)
  .describe('a duration with its unit: 250ms, 2s, 10m');
export const count = z
  .union([z.number(), line], 'a whole number')
  .describe('a whole number: 100000 or 1e6');
export const durations = z
  .string('a duration with its unit, such as 250ms, or a range of them')
  .regex(IN_ONE_LINE);
export const chance = z.union([z.number(), line], 'a probability from 0 to 1');
export const size = z
  .union([z.number(), line], 'a size in bytes, such as 128 or 64KiB')
  .describe('bytes of payload: 128 or 64KiB; default 128');
export const rate = count.describe('messages a second; default: as fast as the window allows');
export const streamConfig = z.record(
  z.string(),
  z.unknown(),
  "a mapping with the server's own keys, such as { max_msgs: 5 }",
);
