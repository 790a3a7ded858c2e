/**
 * A sweep that many machines play: what its seeds are played on, and how they are cut into ranges.
 * Its id comes from what was asked, so the same command takes the same sweep up again.
 */
import { createHash } from 'node:crypto';
import { deserialize, serialize } from 'node:v8';
import { gunzipSync, gzipSync } from 'node:zlib';
import { LockstepError } from '../../base/errors.js';
import type { SweepSubject } from '../seeds.js';
import { seedsOf } from '../sweep.js';
import type { SweepAsked } from '../summary.js';
import type { SeedReport } from '../../run/seed-report.js';

/** Seeds of one range: enough for a message, and few enough that no worker is idle at the end. */
const RANGE_MIN = 10;
const RANGE_MAX = 1_000;
const RANGES = 1_000;
const ID_LENGTH = 16;

export interface Job {
  readonly asked: SweepAsked & { readonly seeds: number };
  readonly subject: SweepSubject;
}

export function encodeJob({ asked, subject }: Job): Uint8Array {
  return serialize({ asked, subject });
}

export function decodeJob(bytes: Uint8Array): Job {
  return deserialize(bytes) as Job;
}

/** The same for the same sweep on any machine. */
export function idOf({ asked, subject }: Job): string {
  const text = JSON.stringify([asked, subject], (_, value: unknown) => {
    if (typeof value === 'bigint') return `${value}n`;
    if (!ArrayBuffer.isView(value)) return value;
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64');
  });
  return digestOf(text);
}

/** Short enough for a topic. */
export function digestOf(bytes: string | Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex').slice(0, ID_LENGTH);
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

/** Workers of one version: a seed means something only with its version. Fits a subject. */
export function groupOf(version: string): string {
  return version.replaceAll(/[^\w-]/g, '_');
}

export function encodeReports(reports: readonly SeedReport[]): Uint8Array {
  return gzipSync(JSON.stringify(reports));
}

export function decodeReports(bytes: Uint8Array): readonly SeedReport[] {
  return JSON.parse(gunzipSync(bytes).toString()) as readonly SeedReport[];
}

/** Errors: usage, for what other machines do not have. */
export function refuseLocal({ subject }: Job): void {
  if (subject.kind !== 'scenario' || subject.plan.origin.kind !== 'module') return;
  const text = '--via: workers do not have the module of this origin; sweep it on this machine';
  throw new LockstepError('usage', text);
}
