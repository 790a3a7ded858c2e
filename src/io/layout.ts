/**
 * The names of all files in a folder that lockstep writes. A file with another name was put there
 * by the user and stays where it is.
 */

/** Holds a folder for each failed test. */
export const ARTIFACTS_DIR = '.lockstep';
export const EVENTS_FILE = 'events.ndjson';
export const SUMMARY_FILE = 'summary.json';
/** The results of a benchmark. */
export const BENCH_FILE = 'bench.json';
export const TRANSCRIPT_FILE = 'transcript.txt';
/** The HTML report of the events file next to it. */
export const PAGE_FILE = 'report.html';

/** The HTML report of an events file: `report.html`, or `seed-17.html` for `seed-17.ndjson`. */
export function pageFileOf(eventsFile: string): string {
  return eventsFile === EVENTS_FILE ? PAGE_FILE : `${eventsFile.replace(/\.[a-z]+$/i, '')}.html`;
}

/** Folders of a run on several drivers, each with events and a summary. */
export const DRIVER_FOLDERS: readonly string[] = ['threads', 'sim', 'nats'];

/** The events of one seed of a sweep. */
export function seedEventsFile(seed: number): string {
  return `seed-${seed}.ndjson`;
}

/** The name of a shrunk seed's replay, without its ending: `replay-log-matching-17`. */
export function replayName(property: string, seed: number): string {
  const words = property.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  return `replay-${[...words, seed].join('-')}`;
}

/**
 * The name of a replay that a farm keeps. `nth` counts the files of one property from 1.
 *
 * @param scenario  null: a generated run
 */
export function keptName(property: string, scenario: string | null, nth: number): string {
  const words = `${scenario ?? ''} ${property}`.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  const name = words.join('-').slice(0, KEPT_MAX);
  return `kept-${name}${nth === 1 ? '' : `.${nth}`}.yaml`;
}

export function isKept(name: string): boolean {
  return /^kept-[a-z0-9-]+(\.\d+)?\.yaml$/.test(name);
}

/** A file name has up to 255 bytes. */
const KEPT_MAX = 200;

const NAMES = [EVENTS_FILE, SUMMARY_FILE, BENCH_FILE, TRANSCRIPT_FILE, PAGE_FILE];
const PATTERNS = [
  /^log-[\w-]+\.txt$/,
  /^seed-\d+\.(ndjson|html)$/,
  /^replay-([a-z0-9]+-)*\d+\.(json|yaml|ndjson|html)$/,
];

export function isOurs(name: string): boolean {
  const whole = name.replace(/\.part$/, '');
  return NAMES.includes(whole) || PATTERNS.some((pattern) => pattern.test(whole));
}

/** The name of a file until it is complete. */
export function partOf(path: string): string {
  return `${path}.part`;
}

/** The folder for files of earlier runs, numbered in the order of the runs. */
export function earlierFolder(nth: number): string {
  return `earlier-${nth}`;
}

/** The number in the name of such a folder; null: it is another folder. */
export function nthOfEarlier(name: string): number | null {
  const [, nth] = /^earlier-([1-9]\d{0,8})$/.exec(name) ?? [];
  return nth === undefined ? null : Number(nth);
}
