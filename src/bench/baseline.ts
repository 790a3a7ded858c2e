/** An earlier result of `lockstep bench`, read for a comparison. */
import { normalize } from 'node:path';
import * as z from 'zod';
import { LockstepError, toErrorData } from '../base/errors.js';
import { parseJson } from '../io/json.js';
import { readText, shownPath, type ReadFile } from '../io/source.js';
import type { Earlier } from './compare.js';
import type { Work } from './types.js';

/** More would make the comparison slow, and none more certain. */
const SAMPLES_MAX = 50;

const positive = z.number().positive();
const schema = z.object({
  schema: z.literal(1),
  scenario: z.string().nullable(),
  work: z.record(z.string(), z.json()).nullable(),
  machine: z.object({ speed: z.array(positive).min(1) }),
  figures: z.array(
    z.object({
      name: z.string(),
      on: z.enum(['threads', 'sim', 'nats']),
      unit: z.enum(['msgs/s', 'seeds/s', 'x', 'ms', 'us']),
      samples: z.array(z.number().min(0)).min(1).max(SAMPLES_MAX),
    }),
  ),
});

export type EarlierResult = Earlier & Pick<z.infer<typeof schema>, 'work' | 'scenario'>;

/** Errors: usage, naming the file. */
export function readEarlier(path: string, read: ReadFile): EarlierResult {
  const where = '--compare';
  const text = readText(where, path, read);
  const place = `${where}: ${shownPath(path)}`;
  let json: unknown;
  try {
    json = parseJson(text);
  } catch (error) {
    throw new LockstepError('usage', `${place}: ${toErrorData(error).message}`);
  }
  const found = schema.safeParse(json);
  if (found.success) return found.data;
  const hint = 'lockstep bench --out-dir DIR writes one, DIR/bench.json';
  throw new LockstepError('usage', `${place}: not a result of lockstep bench; ${hint}`);
}

/** Errors: usage, when other work was measured: that would be compared with this. */
export function checkSame(
  path: string,
  earlier: Pick<EarlierResult, 'work' | 'scenario'>,
  now: { readonly work: Work | null; readonly scenario: string | null },
): void {
  const place = `--compare: ${shownPath(path)}`;
  const isSameFile = normalize(earlier.scenario ?? '') === normalize(now.scenario ?? '');
  if (!isSameFile || (earlier.work === null) !== (now.work === null)) {
    const what = earlier.scenario ?? 'the work that comes with lockstep';
    throw new LockstepError('usage', `${place}: it measured ${what}`);
  }
  for (const [key, value] of Object.entries(now.work ?? {})) {
    const before = JSON.stringify(earlier.work?.[key]);
    if (before === JSON.stringify(value)) continue;
    const text = `it measured with ${key} ${before}, and this is ${JSON.stringify(value)}`;
    throw new LockstepError('usage', `${place}: ${text}; use the same options`);
  }
}
