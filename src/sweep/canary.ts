/**
 * Runs seeds again with a known fault, to show whether a sweep still finds anything: one bit of
 * the origin's last message is changed on its way. Every replica stores it, no invariant is broken,
 * and only the comparison with the origin at the end can notice.
 */
import type { Hasher } from '../base/hasher.js';
import { simulateSeed, type SweepSubject, playPlan, planOfSeed } from './seeds.js';
import type { SeedReport } from '../run/seed-report.js';

/** One seed in this many, from the first one on. */
export const PLANTED_EVERY = 100;

/** Returns the report, and whether the fault was found if the seed is one of those. */
export async function runCanary(
  subject: SweepSubject,
  report: SeedReport,
  hasher: Hasher,
): Promise<SeedReport> {
  const { seed } = report;
  if (subject.plantedFrom === undefined) return report;
  if ((seed - subject.plantedFrom) % PLANTED_EVERY !== 0) return report;
  // Beyond quorum, no replica has to hold the last message.
  const owing = subject.kind === 'drawn' ? { ...subject, beyondQuorum: false } : subject;
  const isSame = subject.kind === 'scenario' || subject.beyondQuorum !== true;
  if (!mustHoldLast(isSame ? report : await simulateSeed(owing, seed, hasher))) return report;
  return { ...report, planted: (await isFound(owing, seed, hasher)) ? 'found' : 'missed' };
}

/** Whether the run ended with every message of the origin in the replicas that are checked. */
function mustHoldLast({ failure, cells }: SeedReport): boolean {
  const endsElsewhere = (cell: string): boolean =>
    cell.startsWith('excused: ') || /recreate$/i.test(cell);
  return failure === null && !Object.keys(cells).some(endsElsewhere);
}

async function isFound(subject: SweepSubject, seed: number, hasher: Hasher): Promise<boolean> {
  const options = { planted: true, inSweep: true };
  const { failure } = await playPlan(planOfSeed(subject, seed), hasher, options);
  return failure?.property.startsWith('mirror: ') === true;
}
