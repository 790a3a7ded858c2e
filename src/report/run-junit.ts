/** A run as a JUnit report: a case for each driver that ran it. */
import { serverLines } from '../base/server-summary.js';
import type { DriverName } from '../scenario/types.js';
import type { RunSummary, Verdict } from '../run/types.js';
import { junitCase, renderJunit, type JunitCase, type JunitProblem } from '../io/junit-suite.js';

/** Verdicts that say nothing about the cluster. */
const UNDECIDED: ReadonlySet<Verdict> = new Set(['inconclusive', 'harness']);
const NOT_PLAYED: JunitProblem = {
  kind: 'error',
  type: 'inconclusive',
  message: 'not run: interrupted by a signal',
};

/**
 * @param name  the scenario's
 * @param notPlayed  drivers whose turn never came
 */
export function runJunit(
  name: string,
  runs: readonly RunSummary[],
  notPlayed: readonly DriverName[] = [],
): string {
  const ms = runs.reduce((sum, { elapsedMs }) => sum + elapsedMs, 0);
  const cases = [
    ...runs.map((run) => caseOf(name, run)),
    ...notPlayed.map((driver) => junitCase(`${name} on ${driver}`, NOT_PLAYED)),
  ];
  return renderJunit({ name: `lockstep run: ${name}`, cases, seconds: ms / 1_000 });
}

export function junitKindOf(verdict: Verdict): JunitProblem['kind'] {
  return UNDECIDED.has(verdict) ? 'error' : 'failure';
}

function caseOf(name: string, run: RunSummary): JunitCase {
  const { driver, seed, verdict, reasons, replay, server } = run;
  const problem: JunitProblem | null =
    verdict === 'held'
      ? null
      : {
          kind: junitKindOf(verdict),
          type: verdict,
          message: reasons.map(({ text }) => text).join('; '),
          lines: [...serverLines(server), `replay: ${replay}`],
        };
  return junitCase(`${name} on ${driver}, seed ${seed}`, problem);
}
