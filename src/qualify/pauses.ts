/**
 * Finds the stalls between two faults and during an outage. A restart often ends them. A
 * stall is a row of failed attempts, so a stream that has nothing to do has none.
 */
import { defined, maxOf, minOf } from '../base/collections.js';
import { duration, listed } from '../base/text.js';
import { hasSources } from './config.js';
import type { Outage, Span } from './disturbances.js';
import {
  DELIVERED_WITHIN_MS,
  dutiesOf,
  type Due,
  type Duties,
  type Duty,
  type RemovedMs,
} from './duties.js';
import { byKind, partsIn, requestStallOf } from './lapses.js';
import { dutiesIn } from './outages.js';
import type { Sighting } from './sightings.js';
import type { TestedStream } from './stream.js';
import { partsOf, type Obstacle } from './symptoms.js';

/** Fewer messages can all have been removed before their turn. */
const FAILURES_MIN = 10;
/** The part that counts the pauses beside the longest one. */
const FURTHER = 'further pauses';

export interface PauseRules {
  readonly calms: readonly Span[];
  /** Those in which it has to work. */
  readonly outages: readonly Outage[];
  /** When the load and the faults were over. */
  readonly overMs: number;
  /** The longest time without progress that is no stall. */
  readonly limitMs: number;
  /** By how much lockstep itself had been late until a time. */
  readonly lateMsAt: (atMs: number) => number;
  readonly removedMs: RemovedMs;
}

export function pausesOf(stream: TestedStream, rules: PauseRules): Obstacle[] {
  const stalled = (all: readonly Duty[]): Obstacle[] => all.flatMap((duty) => stallOf(duty, rules));
  const duties = dutiesOf(stream, rules.removedMs);
  const ofLoad = stalled(duties.load);
  // Its parts stall together with its load, so they share one reason.
  const load = ofLoad.slice(0, 1).map((first) => ({ ...first, ...partsOf(ofLoad) }));
  const stuck = stalled(duties.copying);
  // A report comes after the delivery, so it is dated back.
  const consumers = duties.consumers(stuck.length === 0 ? null : rules.limitMs / 2);
  // One kind of request can stall alone, and the workload gets one reason.
  const steps = duties.workloads.flatMap((duty) => stalled([duty, ...byKind(duty)]).slice(0, 1));
  const others = [...steps, ...stalled([...consumers, ...duties.updates])];
  const inOutages = rules.outages.flatMap((outage) => stallsIn(outage, stream, duties, rules));
  return [...load, ...stuck, ...others, ...inOutages, ...lateFollowers(stream, rules)];
}

/** The load, its parts and the workloads stall together, so they share one reason. */
function stallsIn(
  outage: Outage,
  stream: TestedStream,
  duties: Duties,
  rules: PauseRules,
): Obstacle[] {
  const { servers } = outage;
  const away = `while ${listed(servers)} ${servers.length === 1 ? 'was' : 'were'} away`;
  const { limitMs, lateMsAt } = rules;
  const lateMs = lateMsAt(outage.untilMs) - lateMsAt(outage.fromMs);
  const found = partsIn(dutiesIn(outage, duties, limitMs / 2), outage).flatMap((part) => {
    const parts = part.parts.map((each) => `${each} in an outage`);
    const ms = maxOf([0, ...rowsMs(part.attempts, outage, rules)]);
    if (ms > limitMs) return stallFor(ms, { ...part, parts }, away);
    const stall = requestStallOf(part, outage, stream, limitMs + lateMs);
    return stall === null ? [] : stallFor(stall.ms, { ...part, parts, text: stall.text }, away);
  });
  const isOwn = ({ consumer }: Obstacle): boolean => consumer === undefined;
  const own = found.filter(isOwn);
  return [
    ...own.slice(0, 1).map((first) => ({ ...first, ...partsOf(own) })),
    ...found.filter((each) => !isOwn(each)),
  ];
}

function stallFor(ms: number, { symptom, consumer, parts, text }: Duty, when: string): Obstacle {
  return {
    symptom,
    ...defined({ consumer }),
    parts,
    amount: Math.ceil(ms / 1_000),
    isFinal: true,
    text: `for ${duration(ms)} ${when} ${text}`,
  };
}

/** A copy is checked after its origins, so a stall of its followers after the faults may be over by then. */
function lateFollowers({ origin, config, watch }: TestedStream, rules: PauseRules): Obstacle[] {
  if (origin === null) return [];
  const all = [...watch.sightings.values()].flat();
  const stillMsOf = ({ last, messages, atMs, untilMs = atMs, left }: Sighting): number => {
    if (left !== undefined || untilMs - Math.max(atMs, rules.overMs) <= rules.limitMs) return 0;
    // The leader of a mirror may only have skipped sequences.
    const ahead = all.filter(
      (each) => each.last > last && (hasSources(config) || each.messages > messages),
    );
    const dueMs = minOf([untilMs, ...ahead.map((each) => each.atMs)]);
    return lengthMs(Math.max(atMs, rules.overMs, dueMs), untilMs, rules);
  };
  return [...watch.sightings].flatMap(([server, own]): Obstacle[] => {
    const ms = maxOf([0, ...standstillsIn(own).slice(0, -1).map(stillMsOf)]);
    if (ms <= rules.limitMs) return [];
    const text = `for ${duration(ms)} after the faults its copy on ${server} did not follow`;
    return [
      { symptom: 'behind', parts: ['pauses'], amount: Math.ceil(ms / 1_000), isFinal: true, text },
    ];
  });
}

/** Merges the reports that end at the same sequence, between which messages may have expired. */
function standstillsIn(own: readonly Sighting[]): Sighting[] {
  const merged: Sighting[] = [];
  for (const seen of own) {
    const isStill = merged.at(-1)?.last === seen.last && seen.joined === undefined;
    merged.push(isStill ? { ...seen, ...merged.pop(), untilMs: seen.untilMs ?? seen.atMs } : seen);
  }
  return merged;
}

function stallOf(duty: Duty, rules: PauseRules): Obstacle[] {
  const { attempts, parts, endsWithLoad } = duty;
  const inCalms = rules.calms.map((calm) => rowsMs(attempts, calm, rules));
  const atEndMs =
    endsWithLoad === true ? 0 : Math.max(lastRowMs(attempts, rules), laterRowMs(attempts, rules));
  const ms = maxOf([atEndMs, ...inCalms.flat()]);
  if (ms <= rules.limitMs) return [];
  const countOf = (all: readonly number[]): number =>
    all.filter((each) => each > rules.limitMs).length;
  // The row at the end may have begun in the last calm.
  const further =
    Math.max(countOf(inCalms.flat()), countOf([...inCalms.slice(0, -1).flat(), atEndMs])) - 1;
  const extent =
    further > 0 ? { parts: [...parts, FURTHER], amounts: { [FURTHER]: further } } : { parts };
  return [{ ...stallFor(ms, duty, 'without a fault'), ...extent }];
}

/** The length of each row of failures. */
function rowsMs(attempts: readonly Due[], calm: Span, rules: PauseRules): number[] {
  const own = attempts.filter(({ atMs }) => atMs >= calm.fromMs && atMs < calm.untilMs);
  const end: Due = { atMs: calm.untilMs, hasFailed: false };
  const lengthsMs: number[] = [];
  let [row, isDue] = [[] as Due[], false];
  for (const each of [...own.sort((one, other) => one.atMs - other.atMs), end]) {
    const last = row.at(-1) ?? each;
    // The messages that waited may all be gone by the time of the next one.
    const isGone = !isDue && last.staysDue === false && each.atMs - last.atMs > DELIVERED_WITHIN_MS;
    if (!each.hasFailed || isGone) {
      if (row.length >= FAILURES_MIN)
        lengthsMs.push(lengthMs(row[0]!.atMs, (isDue ? each : last).atMs, rules));
      [row, isDue] = [[], false];
    }
    if (each.hasFailed) row.push(each);
    isDue ||= each.staysDue === true && each.hasFailed;
  }
  return lengthsMs;
}

/** The row that outlasts the load, whose end is no fault. If it never ends, the recovery reports that. */
function lastRowMs(attempts: readonly Due[], rules: PauseRules): number {
  const calm = rules.calms.at(-1);
  if (calm?.untilMs !== rules.overMs) return 0;
  const successes = attempts.flatMap(({ atMs, hasFailed }) => (hasFailed ? [] : atMs));
  const fromMs = maxOf([calm.fromMs - 1, ...successes.filter((atMs) => atMs < rules.overMs)]);
  const untilMs = minOf(successes.filter((atMs) => atMs >= rules.overMs));
  // A message that comes after the load does not show that the earlier ones were still waiting.
  const isPrompt = ({ atMs, staysDue }: Due): boolean =>
    staysDue !== undefined && atMs >= rules.overMs && untilMs - atMs <= DELIVERED_WITHIN_MS;
  const row = attempts.filter(
    (each) => each.hasFailed && each.atMs > fromMs && each.atMs < untilMs && !isPrompt(each),
  );
  const timesMs = row.map(({ atMs }) => atMs);
  if (untilMs === Infinity || row.length < FAILURES_MIN || minOf(timesMs) >= rules.overMs) return 0;
  if (row.some((each) => each.staysDue)) return lengthMs(minOf(timesMs), untilMs, rules);
  // A few failures do not show what it did while nothing was tried.
  const later = timesMs.filter((atMs) => atMs >= rules.overMs);
  const isBridged = later.length === 0 || later.length >= FAILURES_MIN;
  const idleMs = isBridged ? 0 : lengthMs(rules.overMs, minOf(later), rules);
  return lengthMs(minOf(timesMs), maxOf(timesMs), rules) - idleMs;
}

/** The longest row after the load that has ended. A check may come to this stream only when that is over. */
function laterRowMs(attempts: readonly Due[], rules: PauseRules): number {
  const own = attempts.filter(({ hasFailed, staysDue }) => !hasFailed || staysDue === true);
  const endsMs = own.flatMap(({ atMs, hasFailed }) => (hasFailed || atMs === Infinity ? [] : atMs));
  const after = { fromMs: rules.overMs, untilMs: maxOf([0, ...endsMs]) };
  return maxOf([0, ...rowsMs(own, after, rules)]);
}

function lengthMs(fromMs: number, untilMs: number, { lateMsAt }: PauseRules): number {
  return untilMs - fromMs - (lateMsAt(untilMs) - lateMsAt(fromMs));
}
