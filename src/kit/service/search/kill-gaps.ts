/** The writes that no kill can have met. A pass says how short their time was. */
import { groupBy, maxOf } from '../../../base/collections.js';
import { plain } from '../../../base/one-line.js';
import { duration } from '../../../base/text.js';
import { parsePositiveDuration } from '../../../base/units.js';
import type { Goal } from './goal.js';
import type { Proof } from './injection.js';
import type { Trial } from './report.js';

/** Two writes of a handler can both lie between two of its random kills. */
export function killGaps(
  results: readonly { readonly trial: Trial; readonly goal: Goal | null }[],
): string[] {
  const kills = results.flatMap(({ trial: { point, outcome }, goal }) => {
    if (point?.fault !== 'randomKill' || outcome !== 'passed') return [];
    if (goal?.handler === undefined || goal.isRepeat === true) return [];
    const delayMs = parsePositiveDuration('delay', point.delay ?? '1ms');
    return { ...goal.handler, key: handlerKey(goal), delayMs };
  });
  const gaps = Array.from(groupBy(kills, ({ key }) => key).values(), (own) => {
    const all = [...own.map(({ delayMs }) => delayMs), maxOf(own.map(({ lengthMs }) => lengthMs))];
    const gapsMs = all.sort((one, other) => one - other).map((ms, at) => ms - (all[at - 1] ?? 0));
    return { ms: maxOf(gapsMs), of: own[0]!.of };
  });
  const [widest] = gaps.sort((one, other) => other.ms - one.ms);
  if (widest === undefined) return [];
  const where = gaps.some(({ of }) => of !== widest.of)
    ? ` (the widest gap, in the handler of ${plain(widest.of)})`
    : '';
  return [`a kill between writes less than ${duration(Math.ceil(widest.ms))} apart${where}`];
}

/** The write after a frame can win its race with the kill, and only one trial aims at each message. */
export function killLags(
  results: readonly { readonly proof: Proof | null; readonly goal: Goal | null }[],
): string[] {
  const lagsMs = results.flatMap(({ proof, goal }) =>
    goal?.isExtra === true ? (proof?.lagMs ?? []) : [],
  );
  if (lagsMs.length === 0) return [];
  const lag = duration(Math.ceil(maxOf(lagsMs)));
  return [
    `a write less than ${lag} after an ack, a reply or a publish, if only some messages make it`,
  ];
}

/** The same for the goals whose delays count from the same moment of the same handler. */
function handlerKey({ points: [point], handler }: Goal): string {
  const { service, stream, consumer, subject, at, hold, sameInstance } = point!;
  return JSON.stringify([service, stream, consumer, subject, at, hold, sameInstance, handler!.of]);
}
