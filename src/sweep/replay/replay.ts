/** Runs a scenario, completely or up to an event, and keeps its transcript. */
import { usageError } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import type { ClusterEvent } from '../../run/driver.js';
import type { Verdict } from '../../run/types.js';
import { planOn } from '../../run/required-faults.js';
import type { Plan } from '../../scenario/types.js';
import { failsAlike } from '../shrink/explicit.js';
import { playPlan } from '../seeds.js';
import type { RunObserver } from '../trace.js';
import { Transcript, type TranscriptFault, type TranscriptLine } from './transcript.js';
import type { SeedFailure, SeedReport } from '../../run/seed-report.js';

/** The output of `--json`. */
export interface ReplaySummary {
  readonly schema: 1;
  readonly verdict: Verdict;
  readonly seed: number;
  /** Null if nothing failed, or not before the requested end. */
  readonly failure: SeedFailure | null;
  /** Null for a scenario that was not written for a failure. */
  readonly expected: Verdict | null;
  /** Whether the outcome is as expected: the same verdict and property, or held. */
  readonly asExpected: boolean;
  /** Faults and message faults of the file. */
  readonly scripted: number;
  /** How many events of the event stream were run. */
  readonly events: number;
  readonly simulatedMs: number;
  /** The replay ended before this event. Null if it was run to its end. */
  readonly until: string | null;
}

export interface Replayed {
  readonly summary: ReplaySummary;
  readonly lines: readonly TranscriptLine[];
  readonly events: readonly ClusterEvent[];
}

/** A run that can be repeated. */
export interface Replayable {
  readonly seed: number;
  readonly replicas: number;
  readonly election: string;
  readonly skip: string;
  /** A description in one line. */
  readonly about: string;
  readonly faults: readonly TranscriptFault[];
  /** Faults and message faults. */
  readonly scripted: number;
  readonly expected: Verdict | null;
  /** The failure that the file was written for, or null if nothing has to fail. */
  readonly failure: SeedFailure | null;
  readonly play: (hasher: Hasher, observer: RunObserver, signal?: AbortSignal) => Promise<Played>;
}

type Played = Pick<SeedReport, 'failure' | 'simulatedMs'>;

export function ofScenario(scenario: Plan): Replayable {
  const plan = planOn(scenario, 'sim');
  const { seed, replicas, election, skip, name, faults, found = null, heal } = plan;
  return {
    seed,
    replicas,
    election,
    skip,
    about: name,
    faults,
    expected: found?.verdict ?? null,
    failure: found,
    scripted: faults.length + (heal?.fates.length ?? 0),
    play: (hasher, observer, signal) => playPlan(plan, hasher, { observer, signal }),
  };
}

/**
 * The whole run is always executed, so that an error can list the events that exist.
 *
 * @param until  id of a fault or a message fault, or number of an event from 1; the replay ends
 * before it
 * @param listen  receives every event as it happens, including those after the end
 *
 * Errors: usage, if the run has no such event.
 */
export async function runReplay(
  of: Replayable,
  hasher: Hasher,
  until: string | null = null,
  listen?: (event: ClusterEvent) => void,
  signal?: AbortSignal,
): Promise<Replayed> {
  const transcript = new Transcript(of.faults);
  const events: ClusterEvent[] = [];
  const onEvent = (event: ClusterEvent): void => {
    listen?.(event);
    transcript.onEvent(event);
    events.push(event);
  };
  const report = await of.play(hasher, { ...transcript.observers, onEvent }, signal);
  const { seed, expected, scripted } = of;
  const about = { schema: 1, seed, expected, scripted } as const;
  if (until === null || signal?.aborted === true) {
    const { failure, simulatedMs } = report;
    const verdict = failure?.verdict ?? 'held';
    const ended = { failure, events: events.length, simulatedMs, until: null };
    const asExpected = of.failure === null ? failure === null : failsAlike(failure, of.failure);
    return {
      summary: { ...about, verdict, asExpected, ...ended },
      lines: transcript.lines,
      events,
    };
  }
  const end = endOf(transcript.lines, events, until);
  const played = events.slice(0, end.events);
  const failure = violationIn(played);
  return {
    summary: {
      ...about,
      verdict: failure?.verdict ?? 'inconclusive',
      failure,
      asExpected: of.failure !== null && failsAlike(failure, of.failure),
      events: played.length,
      simulatedMs: end.atMs,
      until,
    },
    lines: transcript.lines.slice(0, end.lines),
    events: played,
  };
}

/** How many lines and events come before an event. */
function endOf(
  lines: readonly TranscriptLine[],
  events: readonly ClusterEvent[],
  until: string,
): { readonly lines: number; readonly events: number; readonly atMs: number } {
  const named = lines.findIndex(({ id }) => id === until);
  if (named !== -1) {
    const { event, atMs } = lines[named]!;
    return { lines: named, events: event, atMs };
  }
  const number = /^[1-9]\d*$/.test(until) ? Number(until) - 1 : Number.NaN;
  const event = events[number];
  if (event === undefined) {
    const ids = [...new Set(lines.flatMap(({ id }) => (id === null ? [] : [id])))];
    const some = ids.length > 5 ? [...ids.slice(0, 5), '…'] : ids;
    const named = some.length === 0 ? '' : `, or one of ${some.join(', ')}`;
    throw usageError('--until', until, `an event of this run: 1 to ${events.length}${named}`);
  }
  const after = lines.findIndex((line) => line.event >= number);
  return { lines: after === -1 ? lines.length : after, events: number, atMs: event.atMs };
}

function violationIn(events: readonly ClusterEvent[]): SeedFailure | null {
  for (const event of events) {
    if (event.kind !== 'violation') continue;
    return { verdict: 'violated', property: event.property, text: event.text };
  }
  return null;
}
