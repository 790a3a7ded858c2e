/** Prints the outcome of a run: the result, the details, only the verdict, or JSON. */
import { join } from 'node:path';
import { PAGE_FILE } from '../../io/layout.js';
import type { PlayResult } from '../../run/play.js';
import type { DriverName, Plan } from '../../scenario/types.js';
import { renderDriverDiff } from '../../report/driver-diff.js';
import { renderResult } from '../../report/result.js';
import { renderRun } from '../../report/terminal.js';
import { jsonLine, printable } from '../../base/text.js';
import { partings, verdictOfAll } from '../../run/driver-diff.js';
import { hasColor } from '../output-flags.js';
import type { RunFlags } from './plan.js';
import { isEnforced } from '../../scenario/sim-block.js';

export function printRun(plan: Plan, flags: RunFlags, result: PlayResult): void {
  if (flags.json === true) {
    process.stdout.write(jsonLine(result.summary));
    return;
  }
  const { summary, timeline, ...found } = result;
  const heal = summary.driver === 'sim' ? plan.heal : undefined;
  const extras = {
    ...found,
    name: plan.name,
    stallAtMostMs: isEnforced('stallAtMost', heal)
      ? plan.expect.stallAtMostMs[summary.driver]
      : Infinity,
    color: hasColor(flags, process.stdout, process.env),
  };
  const isBrief = flags.quiet === true;
  const text =
    flags.details === true || isBrief
      ? renderRun(summary, timeline, { ...extras, isBrief })
      : renderResult(summary, { ...extras, ...timeline, look: lookAt(flags) });
  process.stdout.write(text);
}

function lookAt({ outDir }: RunFlags): string {
  return outDir === undefined
    ? 'add --details, or --out-dir DIR for a report in a browser'
    : join(printable(outDir), PAGE_FILE);
}

/**
 * Compares the results of several drivers. Runs that were cut short are left out, because their
 * outcome is unknown.
 */
export function printDriverDiff(
  plan: Plan,
  { json, quiet }: RunFlags,
  results: readonly PlayResult[],
  notPlayed: readonly DriverName[],
): void {
  const runs = results.map(({ summary }) => summary);
  const whole = results.filter(({ cutShort }) => !cutShort).map(({ summary }) => summary);
  const parts = partings(whole);
  const compared = whole.map(({ driver }) => driver);
  if (json === true) {
    const drivers = runs.map(({ driver }) => driver);
    const verdict = verdictOfAll(runs, notPlayed.length);
    const played = { schema: 1, verdict, drivers, compared, notPlayed };
    process.stdout.write(jsonLine({ ...played, partings: parts, runs }));
    return;
  }
  process.stdout.write(
    renderDriverDiff(plan.name, runs, { found: parts, compared, notPlayed }, quiet),
  );
}
