/** Runs of one scenario on several drivers, side by side, and where they differ. */
import { maxOf, minOf } from '../base/collections.js';
import { serverLines } from '../base/server-summary.js';
import type { DriverName } from '../scenario/types.js';
import type { DriverDifference } from '../run/driver-diff.js';
import type { RunSummary } from '../run/types.js';
import { duration, grouped, joinLines, printable, table } from '../base/text.js';

const HEAD = ['', 'verdict', 'last', 'messages', 'elections', 'pause', 'took', 'faults'];
const RIGHT = new Set([2, 3, 4, 5, 6]);

/** Which runs were compared, and where they differ. */
export interface Compared {
  readonly found: readonly DriverDifference[];
  /** Drivers whose runs reached their end, in the order of the findings. */
  readonly compared: readonly DriverName[];
  /** Drivers that were not started, since a signal came first. */
  readonly notPlayed: readonly DriverName[];
}

/**
 * Lines end with a newline. Text of the user or of a stream is escaped.
 *
 * @param isBrief  prints the results only
 */
export function renderDriverDiff(
  name: string,
  summaries: readonly RunSummary[],
  { found, compared, notPlayed }: Compared,
  isBrief = false,
): string {
  const drivers = summaries.map(({ driver }) => driver);
  const differences = differenceLines(compared, found);
  const results = [
    ...summaries.map(({ driver, verdict }) => `${driver}: ${verdict}`),
    ...notPlayed.map((driver) => `${driver}: not played`),
  ];
  if (isBrief) return joinLines([...results, ...differences.filter((line) => line !== '')]);
  return joinLines([
    `scenario: ${printable(name)}`,
    `on ${drivers.join(', ')}, seed ${summaries[0]?.seed ?? 0}`,
    ...summaries.flatMap(({ server }) => serverLines(server)).map(printable),
    '',
    ...table([HEAD, ...summaries.map(rowOf), ...notPlayed.map(notRunRow)], RIGHT),
    '',
    ...differences,
    ...uncomparedLines(drivers, compared),
    ...summaries.map(({ driver, replay }) => `replay on ${driver}: ${printable(replay)}`),
  ]);
}

function notRunRow(driver: DriverName): string[] {
  return [driver, 'not played', ...HEAD.slice(2).map(() => '-')];
}

/** A run that was cut short is not compared: its findings are not final. */
function uncomparedLines(drivers: readonly string[], compared: readonly string[]): string[] {
  const short = drivers.filter((driver) => !compared.includes(driver));
  return short.length === 0 ? [] : [`cut short, so not compared: ${short.join(', ')}`, ''];
}

function rowOf(summary: RunSummary): string[] {
  const { driver, verdict, replicas, leadership, stallMs, elapsedMs, faults } = summary;
  const lasts = replicas.map(({ last }) => last);
  const messages = replicas.map((replica) => replica.messages);
  const installed = faults.filter(({ status }) => status === 'installed').length;
  return [
    driver,
    verdict,
    between(lasts),
    between(messages),
    String(leadership.elections),
    duration(stallMs),
    duration(elapsedMs),
    `${installed} of ${faults.length}`,
  ];
}

/** The value that all replicas have, or the lowest and the highest. */
function between(values: readonly number[]): string {
  if (values.length === 0) return '-';
  const [least, most] = [minOf(values), maxOf(values)];
  return least === most ? grouped(least) : `${grouped(least)}..${grouped(most)}`;
}

function differenceLines(drivers: readonly string[], found: readonly DriverDifference[]): string[] {
  if (drivers.length < 2) return [];
  if (found.length === 0) return ['drivers agree', ''];
  return found.flatMap(({ what, found: texts }) => {
    const rows = drivers.map((driver, at) => [`  ${driver}`, printable(texts[at] ?? '')]);
    return [`drivers differ in: ${what}`, ...table(rows), ''];
  });
}
