/**
 * The cost of a fault for a client of the cluster. Messages come to exist at a constant rate,
 * whether or not the cluster answers, and each latency counts from that moment: a cluster that
 * stands still is charged for every message that it keeps waiting, not for one.
 */
import { maxOf, minOf } from '../base/collections.js';
import type { Slot } from '../base/member.js';
import { Latencies } from './latencies.js';
import type { Mark } from './measured-run.js';
import type { Cost, Phase } from './types.js';

/** A run under a constant load, with one fault. Times are milliseconds of the driver's clock. */
export interface LoadedRun {
  /** When the first message came to exist. */
  readonly zeroMs: number;
  /** Messages of this first while are not counted: threads start cold. */
  readonly warmUpMs: number;
  /** Length of the timeline; default: from the warm-up to the last message. */
  readonly shownMs?: number;
  /** Messages a second, and how many in all. */
  readonly rate: number;
  readonly messages: number;
  readonly marks: readonly Mark[];
  /** Replicas that have to catch up: a killed one does not. */
  readonly survivors: readonly Slot[];
  readonly faultMs: number;
  /** When the cluster had gone on and the fault itself was over. */
  readonly wentOnMs: number;
  /** A pause that begins this much later is still the work of the fault. */
  readonly graceMs: number;
}

interface Step {
  readonly atMs: number;
  readonly messages: number;
}

/** @param parts  of the timeline */
export function costOf(run: LoadedRun, parts: number): Cost {
  const steps = frontierOf(run.marks);
  const { rate, zeroMs, warmUpMs, faultMs, messages } = run;
  const stopped = longestPause(steps, run);
  const overMs = Math.max(stopped.toMs, run.wentOnMs);
  const owed = Math.min(messages, Math.floor(((overMs - zeroMs) * rate) / 1_000) + 1);
  const caughtUpMs = heldByAllMs(run, owed);
  const latencies = { before: new Latencies(), during: new Latencies(), after: new Latencies() };
  const spanMs = run.shownMs ?? (messages * 1_000) / rate - warmUpMs;
  const slowestMs = new Array<number | null>(parts).fill(null);
  let number = 1;
  // A message that never arrived waited at least until the end.
  for (const step of [...steps, { atMs: run.marks.at(-1)?.atMs ?? faultMs, messages }]) {
    for (; number <= Math.min(step.messages, messages); number++) {
      const dueMs = ((number - 1) * 1_000) / rate;
      if (dueMs < warmUpMs) continue;
      const latencyMs = Math.max(0, step.atMs - zeroMs - dueMs);
      latencies[phaseOf(zeroMs + dueMs, latencyMs, faultMs, caughtUpMs)].add(latencyMs);
      const part = Math.min(parts - 1, Math.floor(((dueMs - warmUpMs) / spanMs) * parts));
      slowestMs[part] = Math.max(latencyMs, slowestMs[part] ?? 0);
    }
  }
  return {
    stoppedMs: stopped.toMs - stopped.fromMs,
    resumedMs: stopped.toMs - faultMs,
    caughtUpMs: caughtUpMs === null ? null : caughtUpMs - faultMs,
    latencies,
    timeline: { fromMs: zeroMs + warmUpMs - faultMs, stepMs: spanMs / parts, slowestMs },
  };
}

function phaseOf(
  dueMs: number,
  latencyMs: number,
  faultMs: number,
  caughtUpMs: number | null,
): Phase {
  if (dueMs + latencyMs < faultMs) return 'before';
  return caughtUpMs === null || dueMs < caughtUpMs ? 'during' : 'after';
}

/** The most that any replica held, whenever it rose: what one applied is committed. */
function frontierOf(marks: readonly Mark[]): Step[] {
  const steps: Step[] = [];
  let most = 0;
  for (const { atMs, messages } of [...marks].sort((one, other) => one.atMs - other.atMs)) {
    if (messages <= most) continue;
    most = messages;
    steps.push({ atMs, messages });
  }
  return steps;
}

/**
 * A pause lasts while less than half of its load got through. A new leader applies the few messages
 * that were in flight and then waits again, which a client sees as one pause. A pause that began
 * later has another reason: a busy machine.
 */
function longestPause(
  steps: readonly Step[],
  { faultMs, wentOnMs, graceMs, rate }: LoadedRun,
): { readonly fromMs: number; readonly toMs: number } {
  let longest = { fromMs: faultMs, toMs: faultMs };
  let fromMs = faultMs;
  let held = steps.findLast(({ atMs }) => atMs <= faultMs)?.messages ?? 0;
  for (const { atMs, messages } of steps) {
    if (atMs <= faultMs) continue;
    if (fromMs > wentOnMs + graceMs) break;
    if (atMs - fromMs > longest.toMs - longest.fromMs) longest = { fromMs, toMs: atMs };
    if (messages - held < ((atMs - fromMs) * rate) / 2_000) continue;
    [fromMs, held] = [atMs, messages];
  }
  return longest;
}

function heldByAllMs({ marks, survivors, faultMs }: LoadedRun, owed: number): number | null {
  const times = survivors.map((slot) => {
    const reached = marks.filter((mark) => mark.slot === slot && mark.messages >= owed);
    return minOf(reached.map(({ atMs }) => atMs));
  });
  const lastMs = maxOf([faultMs, ...times]);
  return Number.isFinite(lastMs) ? lastMs : null;
}
