/**
 * A sweep that many machines run: what its seeds are run on, and how they are cut into ranges.
 * Its id comes from the request and the build, so the same command resumes it until the code
 * changes.
 */
import { deserialize, serialize } from 'node:v8';
import { gunzipSync, gzipSync } from 'node:zlib';
import { attempt, LockstepError } from '../../base/errors.js';
import { objectOf } from '../../base/json.js';
import type { OriginPlan } from '../../scenario/types.js';
import type { SweepSubject } from '../seeds.js';
import { seedsOf } from '../sweep.js';
import type { SweepAsked } from '../summary.js';
import type { SeedReport } from '../../run/seed-report.js';
import { digestOf } from './build.js';

/** Seeds of one range: enough for a message, and few enough that no worker is idle at the end. */
const RANGE_MIN = 10;
const RANGE_MAX = 1_000;
const RANGES = 1_000;

/** Origins that are whole in the job. Any other needs a module, a file or a connection. */
const PORTABLE_ORIGINS: ReadonlySet<unknown> = new Set<OriginPlan['kind']>([
  'synthetic',
  'nats-gaps',
  'own',
]);

export interface Job {
  /** The digest of the submitter's code. */
  readonly build: string;
  readonly asked: SweepAsked & { readonly seeds: number };
  readonly subject: SweepSubject;
}

/** Why a worker does not run a task. */
export interface Refusal {
  readonly refused: string;
}

export const LOCAL_ORIGIN: Refusal = {
  refused: 'workers load no module, read no file and open no connection for an origin',
};

export function encodeJob({ build, asked, subject }: Job): Uint8Array {
  return serialize({ build, asked, subject });
}

/** Anyone who may write to the object store can submit a job, so each worker checks it. */
export function decodeJob(bytes: Uint8Array, build: string): Job | Refusal {
  const job = objectOf(attempt((): unknown => deserialize(bytes)));
  const { first, seeds } = objectOf(job['asked']);
  if (job['build'] !== build || ![first, seeds].every(Number.isSafeInteger)) {
    return { refused: `it is not a job of build ${build}` };
  }
  return isPortable(job['subject']) ? (job as unknown as Job) : LOCAL_ORIGIN;
}

function isPortable(subject: unknown): boolean {
  const { kind, plan } = objectOf(subject);
  if (kind === 'drawn') return plan === undefined;
  return PORTABLE_ORIGINS.has(objectOf(objectOf(plan)['origin'])['kind']);
}

/** The same for the same sweep on any machine. */
export function idOf({ build, asked, subject }: Job): string {
  const text = JSON.stringify([build, asked, subject], (_, value: unknown) => {
    if (typeof value === 'bigint') return `${value}n`;
    if (!ArrayBuffer.isView(value)) return value;
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64');
  });
  return digestOf(text);
}

function rangeSize({ asked: { seeds } }: Job): number {
  return Math.min(RANGE_MAX, Math.max(RANGE_MIN, Math.ceil(seeds / RANGES)));
}

export function rangesOf(job: Job): number {
  return Math.ceil(job.asked.seeds / rangeSize(job));
}

export function seedsOfRange(job: Job, range: number): number[] {
  const { first, seeds } = job.asked;
  const size = rangeSize(job);
  const before = range * size;
  return [...seedsOf(first + before, Math.min(size, seeds - before), null)];
}

export function encodeResult(result: readonly SeedReport[] | Refusal): Uint8Array {
  return gzipSync(JSON.stringify(result));
}

/** Errors: usage, if the worker refused the job. */
export function decodeResult(bytes: Uint8Array): readonly SeedReport[] {
  const result = JSON.parse(gunzipSync(bytes).toString()) as readonly SeedReport[] | Refusal;
  if (!('refused' in result)) return result;
  throw new LockstepError('usage', `--via: a worker refused the sweep: ${result.refused}`);
}

/** Errors: usage, for a sweep that workers would refuse. */
export function refuseLocal(subject: SweepSubject): void {
  if (isPortable(subject)) return;
  throw new LockstepError('usage', `--via: ${LOCAL_ORIGIN.refused}; sweep it on this machine`);
}
