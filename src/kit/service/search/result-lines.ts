/** The text of a search in which the test threw no error: a pass, or why it is none. */
import { getOrInsert, groupBy, maxOf } from '../../../base/collections.js';
import { counted, duration, printable, table } from '../../../base/text.js';
import { untestedLines } from '../../../report/untested.js';
import type { Coverage } from './coverage.js';
import type { Miss } from './injection.js';
import { labelAmong, pointKey, pointText } from './point-text.js';
import type { OmittedFault, Trial } from './report.js';

const SLOW_RECOVERY_MS = 10_000;

const ADVICE: Readonly<Partial<Record<Miss, string>>> = {
  noLaterWork:
    "send it more work after nats.settled() and settle again, or pass { laterWork: 'optional' }",
  unreached: 'let each trial do the same: start from nothing, and use the same subjects',
  late: 'run fewer tests at a time',
};

/** @internal */
export function resultLines(coverage: Coverage, server: string, elapsedMs: number): string[] {
  const trials = coverage.trials.filter(({ reached, outcome }) => reached && outcome === 'passed');
  // A point that was tried another way may have ended at the place of another.
  const { extraTrials } = coverage;
  const byPoint = groupBy(trials, (trial) =>
    extraTrials.has(trial) ? trial : pointKey(trial.point!),
  );
  const passed = Array.from(byPoint.values(), ([first]) => first!);
  const aimed = passed.filter((trial) => !extraTrials.has(trial));
  const points = aimed.map(({ point }) => point!);
  const repeats = trials.length - passed.length;
  const rows = [
    ...aimed.map((trial) => rowOf(trial, labelAmong(trial.point!, points))),
    ...extraRows(passed.filter((trial) => extraTrials.has(trial))),
  ];
  const isPass = coverage.decision.outcome === 'passed';
  const head = `${isPass ? 'passed' : 'the test did not fail'} at ${counted(passed.length, 'fault point')} in ${duration(elapsedMs)}`;
  return [
    ...(isPass ? [] : undecidedLines(coverage)),
    ...(passed.length === 0 ? [] : [head, ...table(rows)]),
    ...(repeats > 0 ? [`${counted(repeats, 'other trial')} met one of these points again`] : []),
    ...slowRecoveryLines(passed),
    ...omissionLines(coverage.omitted),
    `on ${server}`,
    ...untestedLines(coverage.notTested),
  ].map(printable);
}

function rowOf(
  { observed, recoveryMs, isHelped, earlyRedeliveries, exits }: Trial,
  label: string,
): string[] {
  const facts = [
    observed!,
    recoveryMs === null ? 'no later work was seen' : `worked again after ${duration(recoveryMs)}`,
    ...(earlyRedeliveries === 0
      ? []
      : [isHelped ? 'after an early redelivery' : 'and then got an early redelivery']),
    ...(exits === 0 ? [] : [`exited ${counted(exits, 'time')}`]),
  ];
  return ['', printable(label), `${facts[0]!}; ${facts.slice(1).join(', ')}`];
}

/** One for each fault and service. `trials` in the report has each by itself. */
function extraRows(passed: readonly Trial[]): string[][] {
  const groups = groupBy(passed, ({ point }) => `${point!.fault} (${point!.service!}`);
  return Array.from(groups, ([head, own]) => {
    const times = own.flatMap(({ recoveryMs }) => recoveryMs ?? []);
    const work =
      times.length === 0
        ? 'no later work was seen'
        : `worked again in ${times.length}, after up to ${duration(maxOf(times))}`;
    const label = `${head}, ${counted(own.length, 'extra point')})`;
    return ['', printable(label), `each with its proof; ${work}`];
  });
}

/** It is no failure, but easy to miss at the end of a row. */
function slowRecoveryLines(passed: readonly Trial[]): string[] {
  const slow = passed
    .filter(({ recoveryMs }) => recoveryMs !== null && recoveryMs >= SLOW_RECOVERY_MS)
    .sort((one, other) => other.recoveryMs! - one.recoveryMs!);
  if (slow.length === 0) return [];
  const slowest = `${duration(slow[0]!.recoveryMs!)} after ${pointText(slow[0]!.point!)}`;
  const long = `${duration(SLOW_RECOVERY_MS, 0)} or more to work again`;
  return [`it took ${long} at ${counted(slow.length, 'point')}, up to ${slowest}`];
}

function undecidedLines({ gaps, unmet, unused }: Coverage): string[] {
  const services = unmet.map(({ name, isUnconnected }) => {
    const why = isUnconnected ? 'never connected to its NATS_URL' : 'received and sent nothing';
    const fix = isUnconnected ? 'Let it read that variable' : 'Give it work';
    return `cannot decide: ${name} met no fault, because it ${why}. ${fix}, or give the search the option { ignore: ['${name}'] }`;
  });
  for (const name of unused) {
    const fix = "Pass the result of nats.dependency() in a service's env or command";
    services.push(
      `cannot decide: ${name} met no fault, because no service used it for its work. ${fix}, or give the search the option { ignore: ['${name}'] }`,
    );
  }
  if (gaps.length === 0)
    return services.length > 0 ? services : ['cannot decide: no fault applies to this test'];
  const points = gaps.map(({ trial }) => trial.point!);
  return [
    ...services,
    `cannot decide: ${counted(gaps.length, 'fault')} tested nothing`,
    ...gaps.map(({ trial }) => `  ${labelAmong(trial.point!, points)}: ${trial.observed!}`),
    ...new Set(gaps.flatMap(({ miss }) => ADVICE[miss] ?? [])),
  ];
}

function omissionLines(omitted: readonly OmittedFault[]): string[] {
  const byReason = new Map<string, string[]>();
  for (const { fault, cause, reason } of omitted) {
    const head = `${cause === 'hidden' ? 'not tested' : 'not applicable'}, because ${reason}`;
    getOrInsert(byReason, head, () => []).push(fault);
  }
  return Array.from(byReason, ([head, faults]) => `${head}: ${faults.join(', ')}`);
}
