/**
 * Merges the summaries of all shards of a sweep into one. Shards that do not belong together, come
 * twice or are missing are refused: a verdict on a part would read like one on the whole.
 */
import * as z from 'zod';
import { FAULT_CELL } from '../base/coverage-cells.js';
import { LockstepError, toErrorData, usageError } from '../base/errors.js';
import { issueError } from '../scenario/schema-errors.js';
import { parseJson } from '../io/json.js';
import { FAULT_KINDS } from '../scenario/faults/catalog.js';
import { readText, type ReadFile } from '../io/source.js';
import { TIMING_NAMES } from '../scenario/timings.js';
import { checkGates } from './coverage.js';
import { decide } from '../run/decide.js';
import {
  addCells,
  missedGates,
  nothingCompared,
  ratesOf,
  sortedCells,
  type ShardSummary,
  type SweepAsked,
  type SweepEnd,
  type SweepSummary,
  seedEvidence,
} from './summary.js';
import { SweptFaults, unmetFaults } from './swept-faults.js';
import { FOCUSES } from '../drivers/sim/swarm/focus.js';

const count = z.int('a whole number from 0 to 2^53-1').min(0);
const figure = z.number('a number').min(0);
const failing = z.enum(['violated', 'inconclusive', 'stalled', 'uncovered', 'harness']);
const ends = z.enum(['seeds', 'plateau', 'timeLimit', 'failure', 'signal']);

const askedSchema = z.strictObject({
  version: z.string(),
  scenario: z.string().nullable(),
  scenarioHash: z.string().exactOptional(),
  conditions: z.enum(['calm', 'drawn']),
  timing: z.enum(TIMING_NAMES).exactOptional(),
  beyondQuorum: z.boolean(),
  focus: z.enum(FOCUSES).nullable(),
  checkDeterminism: z.boolean(),
  first: count,
  seeds: count.nullable(),
  untilPlateau: count.nullable(),
  timeLimitMs: figure.nullable(),
  mustHit: z.array(z.string().regex(FAULT_CELL, 'a cell such as leader:skipping:kill')),
  shard: z
    .string('a shard such as 3/16')
    .regex(/^[1-9]\d{0,3}\/[1-9]\d{0,3}$/, 'a shard such as 3/16'),
});

const summarySchema = z.strictObject({
  schema: z.literal(1),
  verdict: z.enum(['held', ...failing.options]),
  seeds: count,
  failed: z.array(
    z.strictObject({
      seed: count,
      verdict: failing,
      property: z.string(),
      text: z.string(),
      replay: z.string(),
    }),
  ),
  seedsPerSecond: figure,
  simulatedSeconds: figure,
  wallSeconds: figure,
  timesRealTime: figure,
  coverage: z.record(z.string(), count),
  gates: z.array(
    z.strictObject({
      mustHit: z.string(),
      times: count,
      nearest: z.strictObject({ cell: z.string(), times: count }).nullable(),
    }),
  ),
  faults: z
    .array(
      z.strictObject({
        id: z.string(),
        kind: z.enum(FAULT_KINDS),
        seeds: count,
        reason: z.string().nullable(),
      }),
    )
    .optional(),
  ended: ends,
  unfinished: z.array(count).exactOptional(),
  asked: askedSchema,
  scaling: z.array(z.strictObject({ cores: count, seedsPerSecond: figure })).optional(),
});

type ShardFile = z.infer<typeof summarySchema> & { readonly path: string };

/** Gravest first. */
const ENDS: readonly SweepEnd[] = ['signal', 'failure', 'timeLimit', 'plateau', 'seeds'];

/** Errors: usage, with the name of the wrong file. */
export function mergeShards(paths: readonly string[], read: ReadFile): SweepSummary {
  const files = paths.map((path) => shardFile(path, read));
  for (const file of files) agree(files[0]!, file);
  checkSameScenario(files);
  const shards = inOrder(files);
  const { scenarioHash: _hash, ...asked } = shards[0]!.asked;
  const cells = new Map<string, number>();
  const swept = new SweptFaults();
  for (const { coverage, faults = [] } of shards) {
    addCells(cells, coverage);
    swept.merge(faults);
  }
  const faults = swept.list();
  const sum = (of: (file: ShardFile) => number): number =>
    shards.reduce((total, file) => total + of(file), 0);
  const seeds = sum((file) => file.seeds);
  const simulatedMs = sum((file) => file.simulatedSeconds) * 1_000;
  const wallMs = shards.reduce((most, file) => Math.max(most, file.wallSeconds), 0) * 1_000;
  const coverage = sortedCells(cells);
  const gates = checkGates(shards[0]!.asked.mustHit, coverage);
  const failed = shards
    .flatMap((shard) => shard.failed)
    .sort((one, other) => one.seed - other.seed);
  const unfinished = shards.flatMap((shard) => shard.unfinished ?? []);
  const reasons = [
    ...shards,
    ...failed,
    ...missedGates(gates),
    ...unmetFaults(faults),
    ...nothingCompared({ seeds, coverage }),
  ];
  return {
    schema: 1,
    verdict: decide(reasons, shards.map(seedEvidence)),
    seeds,
    failed,
    ...ratesOf(seeds, simulatedMs, wallMs),
    coverage,
    gates,
    ...(faults.length === 0 ? {} : { faults }),
    ended: ENDS.find((end) => shards.some(({ ended }) => ended === end))!,
    ...(unfinished.length > 0 && { unfinished }),
    asked: { ...asked, shard: null },
    shards: shards.map(shardOf),
  };
}

function shardFile(path: string, read: ReadFile): ShardFile {
  const text = readText('merge', path, read);
  let raw: unknown;
  try {
    raw = parseJson(text);
  } catch (error) {
    throw new LockstepError('usage', `${path}: ${toErrorData(error).message}`);
  }
  if (typeof raw !== 'object' || raw === null || !('asked' in raw)) {
    throw new LockstepError('usage', `${path}: not the summary of a shard of a sweep`);
  }
  const { asked } = raw as { readonly asked: { readonly shard?: unknown } | null };
  if (asked?.shard === null) {
    throw new LockstepError('usage', `${path}: the summary of a whole sweep, not of one shard`);
  }
  const parsed = summarySchema.safeParse(raw);
  if (parsed.success) return { ...parsed.data, path };
  const { message } = issueError(parsed.error.issues, raw, summarySchema);
  throw new LockstepError('usage', `${path}: ${message}`);
}

/** Checks that both files are of one sweep: the same request, split in the same way. */
function agree(one: ShardFile, other: ShardFile): void {
  const asked = (file: ShardFile): Record<string, unknown> => {
    const shard = `one of ${splitOf(file).of}`;
    return { ...file.asked, shard } satisfies SweepAsked & { shard: string };
  };
  const [wanted, found] = [asked(one), asked(other)];
  for (const key of Object.keys({ ...wanted, ...found })) {
    const value = found[key];
    if (key === 'scenarioHash' || JSON.stringify(value) === JSON.stringify(wanted[key])) continue;
    const expected = `${JSON.stringify(wanted[key])} as in ${one.path}`;
    throw usageError(`${other.path}: asked.${key}`, value, expected);
  }
}

/** One path may hold different scenarios on two machines. Earlier releases wrote no hash. */
function checkSameScenario(files: readonly ShardFile[]): void {
  const [one, ...rest] = files.filter(({ asked }) => asked.scenarioHash !== undefined);
  const other = rest.find(({ asked }) => asked.scenarioHash !== one!.asked.scenarioHash);
  if (other === undefined) return;
  const text = `its scenario differs from that of ${one!.path}; run all shards with the same file`;
  throw new LockstepError('usage', `${other.path}: ${text}`);
}

/** Returns every shard exactly once, in order. */
function inOrder(files: readonly ShardFile[]): ShardFile[] {
  const { of } = splitOf(files[0]!);
  const shards = Array<ShardFile | undefined>(of).fill(undefined);
  for (const file of files) {
    const { index } = splitOf(file);
    const before = shards[index - 1];
    if (before !== undefined) {
      const text = `${file.path}: shard ${file.asked.shard} is in ${before.path} already`;
      throw new LockstepError('usage', text);
    }
    shards[index - 1] = file;
  }
  const missing = shards.flatMap((file, at) => (file === undefined ? [`${at + 1}/${of}`] : []));
  if (missing.length === 0) return shards as ShardFile[];
  throw new LockstepError('usage', `merge: no file is given of shard ${missing.join(', ')}`);
}

function splitOf({ path, asked }: ShardFile): { readonly index: number; readonly of: number } {
  const [index = 0, of = 0] = asked.shard.split('/').map(Number);
  if (index <= of) return { index, of };
  throw usageError(`${path}: asked.shard`, asked.shard, 'a shard such as 3/16');
}

function shardOf({
  asked: { shard },
  verdict,
  seeds,
  ended,
  wallSeconds,
}: ShardFile): ShardSummary {
  return { shard, verdict, seeds, ended, wallSeconds };
}
