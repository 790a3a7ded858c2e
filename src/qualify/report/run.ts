/** A run with `streams` for a terminal and as a JUnit report. */
import { sumOf } from '../../base/collections.js';
import { changeLines } from '../../base/config-changes.js';
import { serverText } from '../../base/server-summary.js';
import { counted, duration, grouped, joinLines, printable, section } from '../../base/text.js';
import { junitCase, renderJunit, type JunitProblem } from '../../io/junit-suite.js';
import { nearest } from '../../io/usage-errors.js';
import { junitKindOf } from '../../report/run-junit.js';
import { MEANINGS, verdictWord } from '../../report/run-verdict.js';
import { untestedLines } from '../../report/untested.js';
import { gravestOf } from '../../run/decide.js';
import type { Verdict } from '../../run/types.js';
import { withServerNames, type FaultOutcome } from '../faults.js';
import { findingsOf, subjectOf } from '../findings.js';
import type { StreamResult } from '../stream-result.js';
import { knownBugOf, likenessText } from '../known.js';
import type { StreamsSummary } from '../run.js';
import { namesText } from '../untested.js';

/** How many lines each part shows without `--details`. */
const SHOWN = 8;

export interface RunTextOptions {
  readonly color: boolean;
  readonly details: boolean;
  readonly quiet: boolean;
  /** Where the logs of the servers are, or how to keep them. */
  readonly logs: string;
  /** The path of the HTML report; null: there is none. */
  readonly report: string | null;
  readonly replay: string;
}

export function renderStreamsRun(summary: StreamsSummary, options: RunTextOptions): string {
  const { verdict, reasons, streams, faults, unhealthy, seed, elapsedMs } = summary;
  const failed = streams.filter((stream) => stream.verdict !== 'held');
  const worst = failed.find((stream) => stream.verdict === verdict);
  const reason = reasons.find((each) => each.verdict === verdict);
  const isIdle = verdict === 'held' && faults.length === 0;
  const meaning = isIdle
    ? `${MEANINGS.held}; the scenario has no faults`
    : (reason?.text ?? (worst && `${worst.name}: ${worst.reasons[0]!}`));
  const head = `${verdictWord(verdict, options.color)}: ${printable(meaning ?? MEANINGS[verdict])}`;
  if (options.quiet) return joinLines([head]);
  const few = (texts: readonly string[]): readonly string[] =>
    options.details || texts.length <= SHOWN + 1
      ? texts
      : [...texts.slice(0, SHOWN), `and ${grouped(texts.length - SHOWN)} more; add --details`];
  const passed = `${grouped(streams.length - failed.length)} of ${grouped(streams.length)} passed`;
  const problems = (options.details ? streams : failed).flatMap(streamLines);
  const health = Object.entries(unhealthy).map(([server, error]) => `${server}: ${error}`);
  const inOrder = faults.toSorted(
    (one, other) => (one.atMs ?? Number.MAX_VALUE) - (other.atMs ?? Number.MAX_VALUE),
  );
  const lines = [
    ...section('scenario', [`${summary.name}, seed ${seed}, ${duration(elapsedMs)}`]),
    ...section('servers', [`${summary.servers} of ${serverText(summary)}`]),
    ...section('config', changeLines(summary.config)),
    ...section('faults', few(inOrder.map(faultText))),
    ...section('problems', few(reasons.filter((each) => each !== reason).map(({ text }) => text))),
    ...section('streams', streams.length === 0 ? [] : [passed, ...few(problems)]),
    ...section('added', few(addedLines(summary))),
    ...section('known', few(knownLines(summary))),
    ...section('messages', streams.length === 0 ? [] : messageLines(streams)),
    ...section('consumers', few(streams.flatMap(consumerLines))),
    ...section('workloads', few(streams.flatMap(workloadLines))),
    ...section('/healthz', verdict === 'held' && health.length === 0 ? [] : orOk(health, streams)),
    ...section('logs', verdict === 'held' ? [] : [options.logs]),
    ...section('report', options.report === null ? [] : [options.report]),
  ];
  const replay = `replay: ${printable(options.replay)}`;
  const last = verdict === 'held' ? untestedLines(summary.notTested) : [];
  return joinLines([
    head,
    ...lines.map((line) => `  ${printable(line)}`),
    replay,
    ...last.map(printable),
  ]);
}

export function streamsRunJunit(summary: StreamsSummary, replay: string): string {
  const { name, reasons, streams, elapsedMs } = summary;
  const problemOf = (
    verdict: Verdict,
    texts: readonly string[],
    known: readonly string[] = [],
  ): JunitProblem | null =>
    verdict === 'held'
      ? null
      : {
          kind: junitKindOf(verdict),
          type: verdict,
          message: texts.join('; '),
          lines: [...known, replay],
        };
  const ofRun = problemOf(
    gravestOf(reasons),
    reasons.map(({ text }) => text),
  );
  const cases = [
    ...streams.map((each) =>
      junitCase(each.name, problemOf(each.verdict, each.reasons, knownLines(summary, each.name))),
    ),
    ...(ofRun === null ? [] : [junitCase('the run', ofRun)]),
  ];
  const suite = `lockstep run: ${name}, ${serverText(summary)}`;
  return renderJunit({
    name: suite,
    cases,
    seconds: elapsedMs / 1_000,
    output: untestedLines(summary.notTested),
  });
}

/** @param stream  default: all */
function knownLines(summary: StreamsSummary, stream?: string): string[] {
  const lines = findingsOf(summary).flatMap((finding) => {
    const title = knownBugOf(finding, summary.version);
    const isMeant = title !== null && (stream === undefined || finding.stream === stream);
    return isMeant ? `${subjectOf(finding)}: ${likenessText(title)}` : [];
  });
  return [...new Set(lines)];
}

function orOk(health: readonly string[], streams: readonly StreamResult[]): readonly string[] {
  return health.length > 0 || streams.length === 0 ? health : ['ok on every server'];
}

function streamLines({ name, traits, verdict, symptom, reasons }: StreamResult): string[] {
  const head = `${name} (${traits}) ${symptom ?? verdict}`;
  return [head, ...reasons.map((reason) => `  ${reason}`)];
}

function consumerLines({ name: stream, consumers }: StreamResult): string[] {
  return consumers.map(({ name, delivered, redelivered, repeated }) => {
    const late =
      repeated === 0 ? '' : `; ${grouped(repeated)} came again after a confirmed acknowledgement`;
    return `${name} of ${stream}: ${grouped(delivered)} delivered, ${grouped(redelivered)} again${late}`;
  });
}

function workloadLines({ name: stream, workloads }: StreamResult): string[] {
  const counts = workloads.map(({ name, confirmed }) => `${grouped(confirmed)} ${name}`);
  return counts.length === 0 ? [] : [`${stream}: ${counts.join(', ')}`];
}

function faultText(fault: FaultOutcome): string {
  const { kind, status, server, links, on, atMs, forMs, roles, changedNothing } = fault;
  const subject = kind === 'consumerStepDown' ? (fault.consumer ?? 'of all consumers') : on;
  const what = `${kind} ${server ?? (links && withServerNames(links)) ?? subject ?? ''}`.trimEnd();
  const length = forMs === undefined ? '' : ` for ${duration(forMs)}`;
  const led = Object.keys(roles).filter(
    (stream) => roles[stream] === 'leader' && (kind !== 'stepDown' || fault.met.includes(stream)),
  );
  const role = led.length === 0 ? '' : `, while it led ${namesText(led)}`;
  if (status === 'installed')
    return `${what} at ${duration(atMs!)}${changedNothing === true ? ' changed nothing' : length}${role}`;
  return `${what} ${status === 'indeterminate' ? 'may not have happened' : 'did not happen'}`;
}

function messageLines(streams: readonly StreamResult[]): string[] {
  const published = streams.filter(({ origin }) => origin === null);
  const removed = sumOf(streams, ({ removedByLimits }) => removedByLimits);
  const replicas = counted(
    sumOf(streams, ({ servers }) => servers.length),
    'replica',
  );
  const unacknowledged = sumOf(published, (stream) => stream.unacknowledged);
  const full = sumOf(published, ({ refusedAsFull }) => refusedAsFull);
  const provoked = sumOf(published, (stream) => stream.unacknowledgedOfWorkloads ?? 0);
  return [
    `${grouped(sumOf(published, ({ acknowledged }) => acknowledged))} acknowledged` +
      (unacknowledged === 0
        ? ''
        : `; ${grouped(unacknowledged)} more ${unacknowledged === 1 ? 'was' : 'were'} refused or unanswered`) +
      (full === 0 ? '' : `, ${grouped(full)} of them refused as full`),
    ...(provoked === 0
      ? []
      : [
          `${grouped(provoked)} of the ${grouped(unacknowledged)} came from workloads, which provoke conflicts and duplicates`,
        ]),
    `${grouped(sumOf(streams, ({ matched }) => matched))} read back from ${replicas}` +
      (removed === 0
        ? ''
        : `, from which limits and clients had removed ${grouped(removed)}; a message counts once for each replica`),
  ];
}

/** A mistyped origin is added like any other. */
function addedLines({ addedOrigins, streams }: StreamsSummary): string[] {
  const own = streams.flatMap(({ name }) => (addedOrigins.includes(name) ? [] : name));
  return addedOrigins.map(
    (name) => `${name}, an origin that the scenario does not list${nearest(name, own)}`,
  );
}
