/**
 * Tells the heartbeats of services from their work, so that a wait for quiet can end. A service may
 * also do its work at a steady pace, so a steady series of publishes counts as work until it
 *
 * - looks like a heartbeat in two ways: the same body each time, a subject for a status, or more
 *   messages than the services have received; and
 * - began before any service had received a message, or has gone on alone for some seconds.
 */
import { getOrInsert } from '../../base/collections.js';
import { plain } from '../../base/one-line.js';
import { duration } from '../../base/text.js';
import { matches } from '../../verify/selection.js';
import { INPUTS, type TimedStep, type Traffic } from './proxy/traffic.js';

/** A key, whose old value each write replaces. */
export const KEY_PREFIX = '$KV.';
/** A word for a sign of life. */
const STATUS_SUBJECT =
  /heart.?beat|keep.?alive|(^|[^a-z])(status|health|alive|ping|hb|lease|presence|metrics|stats)/i;
/** How long a series must go on alone. One whose body changes may report the progress of work. */
const ALONE_MS = { sameBody: 5_000, changingBody: 10_000 };
/** The pace is judged by this many gaps between publishes. */
const GAPS = { min: 3, max: 8 };
const PACE_MIN_MS = 10;

/** The publishes of one service on one subject. */
interface Series {
  readonly service: string;
  readonly subject: string;
  /** The times of the last few. */
  readonly times: number[];
  count: number;
  beforeInput: number;
  label: string;
  /** How many in a row had the body of the last one. */
  repeats: number;
  /** `suspect`: it looks like a heartbeat, but has not gone on alone for long enough. */
  state: 'work' | 'suspect' | 'heartbeat';
}

/** A nak after more deliveries than this suggests that the handler always fails. */
const RETRIES_MAX = 5;
/** An older nak keeps no service from being quiet. */
const RECENT_MS = 3_000;

type Activity = Traffic['lastActivity'];

export class Heartbeats {
  readonly #traffic: Traffic;
  readonly #named: Iterable<string>;
  readonly #series = new Map<string, Series>();
  /** By subject. Its confirmation, and its delivery to other services, go with the last publish. */
  readonly #latest = new Map<string, Series>();
  #read = 0;
  #inputs = 0;
  /** The time of the last step that was not even a suspect. */
  #workMs = 0;
  #seen: Activity | null = null;
  #lastWork: Activity = { atMs: 0, text: '' };
  #lastSeries: Series | undefined;

  /** @param named  subjects that the test calls heartbeats, with wildcards */
  constructor(traffic: Traffic, named: Iterable<string>) {
    this.#traffic = traffic;
    this.#named = named;
  }

  /** The last activity of the services that was not a heartbeat. It is the same object until the next. */
  lastWork(): Activity {
    const { steps, lastActivity } = this.#traffic;
    let isHeartbeat = false;
    for (; this.#read < steps.length; this.#read++) {
      const step = steps[this.#read]!;
      isHeartbeat = this.#isHeartbeat(step);
      if (isHeartbeat) continue;
      this.#lastWork = { atMs: step.atMs, text: `${step.service} worked on ${step.label}` };
      this.#lastSeries = this.#latest.get(step.subject);
    }
    // Requests to the servers are no steps.
    const isLater = lastActivity.atMs > (steps.at(-1)?.atMs ?? 0) + 1;
    if (lastActivity !== this.#seen && (isLater || !isHeartbeat)) this.#lastWork = lastActivity;
    this.#seen = lastActivity;
    return this.#lastWork;
  }

  /** What keeps the services from being quiet, and what a test can do about it. */
  describe(): { readonly seen: string; readonly advice: string } {
    const refused = this.#traffic.steps.findLast(({ handling }) => handling !== undefined);
    if (
      refused?.kind === 'nak' &&
      (refused.attempt ?? 1) > RETRIES_MAX &&
      Date.now() - refused.atMs < RECENT_MS
    ) {
      const seen = `${refused.service} refused delivery ${refused.attempt!} of ${refused.label} with a nak`;
      return {
        seen: plain(seen),
        advice: "The service's log may say why its handler keeps failing",
      };
    }
    const series = this.#lastSeries;
    const paceMs = series === undefined ? null : paceOf(series.times);
    if (series === undefined || paceMs === null) {
      const advice = 'If the services never pause for that long, pass a shorter `quiet`';
      return { seen: plain(this.#lastWork.text), advice };
    }
    const subject = plain(series.subject);
    const what = `${series.service} keeps publishing on ${subject}, about every ${duration(paceMs, 0)}`;
    return { seen: what, advice: `If that is not work, pass { heartbeats: ['${subject}'] }` };
  }

  #isHeartbeat(step: TimedStep): boolean {
    const { kind, subject, atMs } = step;
    if ([...this.#named].some((pattern) => matches(pattern, subject))) return true;
    if (kind === 'publish') this.#onPublish(step);
    const series = this.#latest.get(subject);
    if (series === undefined && INPUTS.includes(kind)) this.#inputs++;
    const { state = 'work' } = series ?? {};
    if (state === 'work') this.#workMs = atMs;
    return state === 'heartbeat';
  }

  #onPublish({ service, subject, label, atMs }: TimedStep): void {
    const series = getOrInsert(this.#series, `${subject} ${service}`, (): Series => {
      const counts = { count: 0, beforeInput: 0, repeats: 0 };
      return { service, subject, label, times: [], state: 'work', ...counts };
    });
    this.#latest.set(subject, series);
    series.count++;
    if (this.#inputs === 0) series.beforeInput++;
    const isNews = label !== series.label && series.repeats > GAPS.min;
    series.repeats = label === series.label ? series.repeats + 1 : 1;
    series.label = label;
    if (series.times.push(atMs) > GAPS.max + 1) series.times.shift();
    series.state = isNews ? 'work' : this.#stateOf(series, atMs);
  }

  #stateOf(series: Series, nowMs: number): Series['state'] {
    const { state, subject, times, count, repeats, beforeInput } = series;
    // A fault may hold up a few beats.
    if (state === 'heartbeat') return state;
    const isSame = repeats > GAPS.min;
    const isStatus = subject.startsWith(KEY_PREFIX) || STATUS_SUBJECT.test(subject);
    const signs = [isSame, isStatus, this.#inputs > 0 && count > this.#inputs];
    if (signs.filter(Boolean).length < 2 || paceOf(times) === null) return 'work';
    const isUnprompted = beforeInput > 1 && this.#inputs > 0;
    const aloneMs = isSame ? ALONE_MS.sameBody : ALONE_MS.changingBody;
    return isUnprompted || nowMs - this.#workMs >= aloneMs ? 'heartbeat' : 'suspect';
  }
}

/**
 * Whether the test or a word in the subject says so. That is enough to doubt a sign of work, but not to end a wait.
 *
 * @param isStored  a stream has confirmed it. Outside a bucket, `orders.status` is then likely to be work.
 */
export function isNamedHeartbeat(
  subject: string,
  named: Iterable<string>,
  isStored: boolean,
): boolean {
  if ([...named].some((pattern) => matches(pattern, subject))) return true;
  return STATUS_SUBJECT.test(subject) && (!isStored || subject.startsWith(KEY_PREFIX));
}

/** The usual gap, if at least half of the gaps are near it; null: the times have no steady pace. */
function paceOf(times: readonly number[]): number | null {
  const gaps = times.slice(1).map((atMs, at) => atMs - times[at]!);
  const median = gaps.toSorted((one, other) => one - other)[gaps.length >> 1] ?? 0;
  const near = gaps.filter((gap) => gap > median / 2 && gap < median * 2);
  const isSteady = near.length >= Math.max(GAPS.min, gaps.length / 2) && median >= PACE_MIN_MS;
  return isSteady ? median : null;
}
