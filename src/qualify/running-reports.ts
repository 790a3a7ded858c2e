/** Judges what the replicas report during a run. A fault that shows only under load is gone by a reading. */
import { maxOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import { limitOf } from './config.js';
import type { Disturbances } from './disturbances.js';
import { configsIn, EXPIRY_GRACE_MS, LIMITED_FIELDS, type LimitPeriod } from './limits.js';
import { countBelow, type Report, type Sighting, type Sightings } from './sightings.js';
import type { Obstacle } from './symptoms.js';

/** Fewer reports in a row, or in a shorter time, may come from a store that is being rebuilt. */
const LASTING = { reports: 3, ms: 3_000 };

/** By how much a report is impossible, in each way. */
const IMPOSSIBLE: Readonly<Record<string, (report: Report) => number>> = {
  'messages without a sequence': ({ first, last, messages }) => messages - (last - first + 1),
  'messages without bytes': ({ messages, bytes }) => (bytes === 0 ? messages : 0),
  'bytes without messages': ({ messages, bytes = 0 }) => (messages === 0 ? bytes : 0),
};

/** The replicas whose reports no store could give. @param damaged  the servers whose files were truncated */
export function impossibleReports(sightings: Sightings, damaged?: ReadonlySet<string>): Obstacle[] {
  return [...sightings].flatMap(([server, own]): Obstacle[] => {
    const wrong = damaged?.has(server) ? [] : lasting(unfolded(own), isImpossible);
    if (wrong.length === 0) return [];
    const { first, last, messages, bytes } = wrong[0]!;
    const amounts = Object.fromEntries(
      Object.entries(IMPOSSIBLE)
        .map(([part, excessOf]) => [part, maxOf(wrong.map(excessOf))] as const)
        .filter(([, amount]) => amount > 0),
    );
    const extent = { amount: 1, parts: Object.keys(amounts), amounts };
    const size = bytes === undefined ? '' : ` of ${counted(bytes, 'byte')}`;
    const text = `${server} has reported ${counted(messages, 'message')}${size} from sequence ${grouped(first)} to ${grouped(last)}`;
    return [{ symptom: 'misreported', ...extent, isFinal: true, text }];
  });
}

/** The replicas that held more than any limit so far allows. Not for streams with delete markers, nor after `discard: new`. */
export function exceededLimits(
  sightings: Sightings,
  periods: readonly LimitPeriod[],
  { isStruck }: Pick<Disturbances, 'isStruck'>,
): Obstacle[] {
  return LIMITED_FIELDS.flatMap(([key, field]) => {
    const excessOf = (report: Sighting): number => {
      const limits = configsIn(periods, 0, report.atMs).map((config) =>
        config['discard'] === 'new' ? Infinity : limitOf(config, key),
      );
      return limits.length === 0 ? 0 : (report[field] ?? 0) - maxOf(limits);
    };
    const isOver = (report: Sighting): boolean =>
      excessOf(report) > 0 && !isStruck(report.atMs, report.atMs);
    return [...sightings].flatMap(([server, own]): Obstacle[] => {
      const over = lasting(unfolded(own), isOver);
      if (over.length === 0) return [];
      const most = maxOf(over.map((each) => each[field]!));
      const part = `${key} during the run`;
      const extent = { amount: 1, parts: [part], amounts: { [part]: maxOf(over.map(excessOf)) } };
      const text = `${server} has reported up to ${grouped(most)} ${field}, beyond its ${key}`;
      return [{ symptom: 'lingering', ...extent, isFinal: true, text }];
    });
  });
}

/** The replicas that kept a message beyond `max_age` while no fault was in effect. Not for streams with delete markers. */
export function lateExpiries(
  sightings: Sightings,
  periods: readonly LimitPeriod[],
  { isStruck, isHeld }: Pick<Disturbances, 'isStruck' | 'isHeld'>,
): Obstacle[] {
  const agesMs = (fromMs: number, untilMs: number): number[] =>
    configsIn(periods, fromMs, untilMs).map((each) => limitOf(each, 'max_age') / 1e6);
  return [...sightings].flatMap(([server, folded]): Obstacle[] => {
    const own = unfolded(folded);
    const timesMs = own.map(({ atMs }) => atMs);
    const overdue = ({ first, messages, atMs }: Sighting): number => {
      // A message with a time to live may outlive `max_age`.
      if (configsIn(periods, 0, atMs).some((each) => each['allow_msg_ttl'] === true)) return 0;
      // A timer keeps the age with which it was set, until it fires.
      const timed = periods.filter(
        ({ facts, fromMs, untilMs }) =>
          fromMs <= atMs && atMs <= untilMs + facts.maxAgeMs + EXPIRY_GRACE_MS,
      );
      const ageMs = maxOf([0, ...timed.map(({ facts }) => facts.maxAgeMs)]);
      const then = own[countBelow(timesMs, atMs - ageMs - EXPIRY_GRACE_MS) - 1];
      if (then === undefined || agesMs(then.atMs, atMs).includes(Infinity)) return 0;
      if (isStruck(then.atMs, atMs) || isHeld(then.atMs, atMs)) return 0;
      return Math.min(messages, then.last - first + 1);
    };
    const amount = maxOf(lasting(own, (each) => overdue(each) > 0).map(overdue));
    if (amount <= 0) return [];
    const text = `${server} has kept up to ${counted(amount, 'message')} beyond its max_age`;
    return [{ symptom: 'lingering', amount, parts: ['late expiry'], isFinal: true, text }];
  });
}

function isImpossible(report: Report): boolean {
  return Object.values(IMPOSSIBLE).some((excessOf) => excessOf(report) > 0);
}

/** A report that has stayed the same stands for one in each second. */
function unfolded(own: readonly Sighting[]): Sighting[] {
  return own.flatMap(({ atMs, untilMs = atMs, ...report }) =>
    Array.from({ length: Math.floor((untilMs - atMs) / 1_000) + 1 }, (_, second) => ({
      ...report,
      atMs: atMs + 1_000 * second,
    })),
  );
}

/** The reports by which a flaw has lasted. */
function lasting(own: readonly Sighting[], isFlawed: (report: Sighting) => boolean): Sighting[] {
  let from = 0;
  return own.filter((report, at) => {
    if (!isFlawed(report)) {
      from = at + 1;
      return false;
    }
    return at - from + 1 >= LASTING.reports && report.atMs - own[from]!.atMs >= LASTING.ms;
  });
}
