/** States what a reading proves, and no more. */
import { grouped, listed } from '../base/text.js';
import type { ReadFrom } from './reading.js';
import type { Depth } from './result.js';
import type { Sample } from './sampling.js';

const PERCENT = new Intl.NumberFormat('en', { maximumSignificantDigits: 2 });

export interface Reading {
  readonly depth: Depth;
  readonly from: number;
  /** The last sequence that was to be read. */
  readonly to: number;
  /**
   * The last sequence that was read: `to`, unless the reading ended early. Below `from`: nothing
   * was compared.
   */
  readonly reached: number;
  /** Null: everything was read. */
  readonly sample: Sample | null;
  /** The sequence at which a resumed comparison continued; null: it was not resumed. */
  readonly resumedAt: number | null;
  readonly servers: ReadFrom;
}

export function claimOf(reading: Reading): string {
  const { depth, from, to, reached, sample } = reading;
  if (to < from) return 'there is nothing to compare';
  if (reached < from) return 'nothing was compared';
  if (depth === 'full') return wholeClaim(reading);
  const where = `from ${grouped(from)} to ${grouped(reached)}`;
  // The detectable loss is computed for the whole sample, so it holds only if all of it was read.
  if (reached < to) return `the sample ${where} was requested from both leaders`;
  const drawn = sample?.drawn ?? null;
  if (drawn === null) return `every sequence ${where} was requested from both leaders`;
  const part = `${PERCENT.format(drawn.seenPart * 100)} %`;
  const [what, those] =
    drawn.length === 1
      ? ['sequences', 'sequences']
      : [`ranges of ${drawn.length} sequences`, 'ranges'];
  const seen = `a loss that affects ${part} of ${those} is seen with p = 0.95`;
  return `${grouped(drawn.ranges)} ${what} sampled ${where}: ${seen}`;
}

function wholeClaim({ from, reached, resumedAt, servers }: Reading): string {
  const [origin, mirror] = servers;
  const whose =
    origin.length + mirror.length === 0
      ? ''
      : ` (origin on ${whereOf(origin)}, mirror on ${whereOf(mirror)})`;
  const before =
    resumedAt === null ? '' : `; what lies below ${grouped(resumedAt)} was read in an earlier run`;
  const where = `from ${grouped(from)} to ${grouped(reached)}`;
  return `every message ${where} was read on both sides${whose}${before}`;
}

function whereOf(servers: readonly string[]): string {
  return servers.length === 0 ? 'its leader' : listed(servers);
}
