/** Runs one seed of a sweep again to keep its events. */
import type { Hasher } from '../base/hasher.js';
import type { OutputFolder } from '../io/output-folder.js';
import type { PlayResult } from '../run/play.js';
import { simulateSeed, type SweepSubject, planOfSeed } from './seeds.js';
import { EventLog, loggedScenario } from '../report/event-log.js';
import type { SeedReport } from '../run/seed-report.js';

/** @param replay  the command that runs the seed again */
export async function logSeed(
  subject: SweepSubject,
  seed: number,
  { hasher, folder, name, replay }: SeedLogOptions,
): Promise<SeedReport> {
  const logged = loggedScenario(planOfSeed(subject, seed), 'sim');
  const run = subject.kind === 'drawn' ? { ...logged, name: 'drawn' } : logged;
  const log = new EventLog(folder, run, name);
  const onResult = (result: PlayResult): void => {
    log.ended({ ...result, summary: { ...result.summary, replay } });
  };
  const report = await simulateSeed(subject, seed, hasher, { onEvent: log.event, onResult });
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
