/**
 * A token that continues a comparison where it ended. Messages compared before are not read again.
 * The token is refused in these cases:
 * - either stream was deleted and recreated, or its configuration changed
 * - the mirror now ends below the end of the range
 * - the last message compared has a different content
 */
import { z } from 'zod';
import { LockstepError, ruleError, toErrorData } from '../base/errors.js';
import { digestText, type Hasher } from '../base/hasher.js';
import type { Json } from '../base/json.js';
import { parseJson } from '../io/json.js';
import type { Border, MirrorComparison } from './comparison.js';
import type { DifferenceKind, Explanation, Found } from './findings.js';
import { wasRecreated } from './identity.js';
import type { Facts } from './resolve-streams.js';

const seq = z.int().nonnegative();
const nanoseconds = z.string().regex(/^-?\d{1,30}$/);
const found = z.strictObject({
  kind: z.string(),
  first: seq,
  last: seq,
  count: seq,
  ranges: z.array(z.tuple([seq, seq])).nullable(),
});

const schema = z.strictObject({
  schema: z.literal(1),
  mirror: z.string(),
  origin: z.string(),
  /** Nanoseconds since 1970, as text. */
  created: z.strictObject({ mirror: nanoseconds, origin: nanoseconds }),
  /** When the mirror's server described the streams, in the same format. Older tokens lack it. */
  described: nanoseconds.optional(),
  /** A digest of both configurations. */
  config: z.string(),
  from: seq,
  upTo: seq,
  next: seq,
  border: z.strictObject({ seq, digest: z.string() }).nullable(),
  compared: seq,
  differences: z.array(found),
  explained: z.array(found),
});

export type ResumeToken = z.infer<typeof schema>;

export function resumeToken(
  sides: Facts,
  scope: { readonly from: number; readonly upTo: number },
  comparison: MirrorComparison,
  hasher: Hasher,
): ResumeToken {
  const { origin, mirror } = sides;
  return {
    schema: 1,
    mirror: mirror.name,
    origin: origin.name,
    created: { mirror: String(mirror.created), origin: String(origin.created) },
    ...(mirror.now === null ? {} : { described: String(mirror.now) }),
    config: configDigest(sides, hasher),
    ...scope,
    next: Math.max(scope.from, comparison.next),
    border: comparison.lastBorder,
    compared: comparison.compared,
    differences: comparison.differences.all().map(packed),
    explained: comparison.explained.all().map(packed),
  };
}

/** Errors: usage, naming the file. */
export function parseToken(where: string, text: string): ResumeToken {
  try {
    const token = schema.safeParse(parseJson(text));
    if (token.success) return token.data;
  } catch (error) {
    throw new LockstepError('usage', `${where}: ${toErrorData(error).message}`);
  }
  throw new LockstepError('usage', `${where}: not a resume token of lockstep verify`);
}

/** Errors: usage, naming what changed. */
export function checkToken(
  token: ResumeToken,
  sides: Facts,
  border: Border | null,
  hasher: Hasher,
): void {
  const { origin, mirror } = sides;
  const now = token.described === undefined ? null : BigInt(token.described);
  const isAnother = (side: 'origin' | 'mirror'): boolean =>
    wasRecreated({ created: BigInt(token.created[side]), now }, sides[side]);
  const changed = [
    token.mirror === mirror.name ? null : `it is of ${token.mirror}`,
    token.origin === origin.name ? null : `its origin was ${token.origin}`,
    isAnother('mirror') ? `${mirror.name} was recreated` : null,
    isAnother('origin') ? `${origin.name} was recreated` : null,
    token.config === configDigest(sides, hasher) ? null : 'a configuration was changed',
    token.upTo <= mirror.state.last_seq ? null : `${mirror.name} ends below ${token.upTo}`,
    border === null || border.digest === token.border?.digest
      ? null
      : `message ${border.seq} of ${origin.name} is another one`,
  ].find((reason) => reason !== null);
  if (changed === undefined) return;
  throw ruleError('--resume', `cannot continue: ${changed}; leave it out to begin again`);
}

/** Restores the earlier findings from the token. */
export function restore(token: ResumeToken, comparison: MirrorComparison): void {
  comparison.next = token.next;
  comparison.lastBorder = token.border;
  comparison.compared = token.compared;
  // The token does not contain the subjects of earlier findings.
  for (const { kind } of [...token.differences, ...token.explained])
    comparison.forget(kind as never);
  comparison.differences.addAll(token.differences.map(unpacked<DifferenceKind>));
  comparison.explained.addAll(token.explained.map(unpacked<Explanation>));
}

function packed(found: Found<string>): ResumeToken['differences'][number] {
  const ranges = found.ranges?.map(({ first, last }): [number, number] => [first, last]) ?? null;
  return { ...found, ranges };
}

function unpacked<Kind extends string>(stored: z.infer<typeof found>): Found<Kind> {
  const ranges = stored.ranges?.map(([first, last]) => ({ first, last })) ?? null;
  return { ...stored, kind: stored.kind as Kind, ranges };
}

function configDigest({ origin, mirror }: Facts, hasher: Hasher): string {
  const text = JSON.stringify([ordered(origin.config), ordered(mirror.config)]);
  return digestText(hasher.hash64(Buffer.from(text)));
}

/** Servers of other versions may write the fields in another order and add their own metadata. */
function ordered(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(ordered);
  const fields = Object.entries(value as Json)
    .filter(([name]) => !name.startsWith('_nats.'))
    .sort(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, ordered(field)]));
}
