/** Plays one seed of a sweep again to keep its events. */
import type { Hasher } from '../base/hasher.js';
import { pageFileOf } from '../files/layout.js';
import type { OutputFolder } from '../files/output-folder.js';
import type { PlayResult } from '../scenario/play.js';
import { drawnPlan, playSeed, type SweepSubject } from '../sim/sweep/seeds.js';
import { drawSwarm } from '../sim/swarm/swarm.js';
import type { SeedReport } from '../verdict/sweep.js';
import { drawnEnd, EventLog, loggedScenario } from './event-log.js';

/** @param replay  the command that plays the seed again */
export async function logSeed(
  subject: SweepSubject,
  seed: number,
  { hasher, folder, name, replay }: SeedLogOptions,
): Promise<SeedReport> {
  const plan =
    subject.kind === 'drawn' ? drawnPlan(drawSwarm(seed, subject)) : { ...subject.plan, seed };
  const logged = loggedScenario(plan, 'sim');
  const run = subject.kind === 'drawn' ? { ...logged, name: 'drawn' } : logged;
  const file = folder.file(name);
  const log = new EventLog(file, run);
  let result: PlayResult | null = null;
  const onResult = (ended: PlayResult): void => void (result = ended);
  const report = await playSeed(subject, seed, hasher, { onEvent: log.event, onResult });
  log.ended(endOf(report, result, replay));
  file[Symbol.dispose]();
  folder.write(pageFileOf(name), () => log.page());
  return report;
}

interface SeedLogOptions {
  readonly hasher: Hasher;
  readonly folder: OutputFolder;
  /** The name of the event file. The HTML report is written beside it. */
  readonly name: string;
  readonly replay: string;
}

function endOf(report: SeedReport, result: PlayResult | null, replay: string) {
  if (result === null) return drawnEnd(report, report.failure?.verdict ?? 'held', replay);
  return { ...result, summary: { ...result.summary, replay } };
}
