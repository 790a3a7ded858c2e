/** Plays one seed of a sweep again to keep its events. */
import type { Hasher } from '../base/hasher.js';
import type { OutputFolder } from '../io/output-folder.js';
import type { PlayResult } from '../run/play.js';
import { drawnPlan, playSeed, type SweepSubject } from './seeds.js';
import { drawSwarm } from '../drivers/sim/swarm/swarm.js';
import type { SeedReport } from './summary.js';
import { drawnEnd, EventLog, loggedScenario } from '../report/event-log.js';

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
  const log = new EventLog(folder, run, name);
  let result: PlayResult | null = null;
  const onResult = (ended: PlayResult): void => void (result = ended);
  const report = await playSeed(subject, seed, hasher, { onEvent: log.event, onResult });
  log.ended(endOf(report, result, replay));
  folder.file(name)[Symbol.dispose]();
  log.writePage();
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
