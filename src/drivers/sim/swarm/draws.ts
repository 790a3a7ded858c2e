/**
 * Draws the faults of a run, as a scenario states them. Each fault has its own draws, labelled by
 * its number. Many faults wait for a moment, because a uniform time seldom falls between a vote and
 * its answer.
 */
import { slotsOf } from '../../../base/member.js';
import type { Prng } from '../../../base/prng.js';
import type { FaultText } from '../../../scenario/schema.js';
import type { Leaning } from './focus.js';
import { DRAWN_KINDS, DRAWS, type DrawnKind } from './kinds.js';

export interface FaultDraws {
  readonly replicas: number;
  readonly safetyMs: number;
  /** The last sequence of the origin. */
  readonly last: number;
  readonly beyondQuorum: boolean;
  readonly leaning: Leaning;
  /** Otherwise a failed sync loses acknowledged writes, which raft does not survive. */
  readonly syncsAlways: boolean;
}

const FAULTS_MAX_BEYOND = 40;

export function drawFaults(prng: Prng, draws: FaultDraws): FaultText[] {
  const { chances, faultsMax } = draws.leaning;
  const chanceOf = (kind: DrawnKind): number =>
    chances === undefined ? DRAWS[kind].chance : (chances[kind] ?? 0);
  const kinds = DRAWN_KINDS.filter((kind) => prng.chance(kind, chanceOf(kind), 20))
    .filter((kind) => draws.syncsAlways || kind !== 'failSync')
    .flatMap((kind) => Array<DrawnKind>(DRAWS[kind].weight).fill(kind));
  if (draws.beyondQuorum) kinds.push('wipe', 'kill', 'killAll', 'partition');
  if (kinds.length === 0) return [];
  const most = draws.beyondQuorum ? FAULTS_MAX_BEYOND : faultsMax;
  const faults: Drawn[] = [];
  for (let left = prng.between('count', 1, most); left > 0; left--) {
    const own = prng.fork(`${faults.length + 1}`);
    faults.push(drawFault(own, prng.pick('kind', kinds), draws, faults.at(-1)));
  }
  const aimed = draws.leaning.aimsPartitions
    ? aimPartitions(prng.fork('aimed'), faults, draws)
    : [];
  return [...faults, ...aimed]
    .sort((a, b) => a.atMs - b.atMs)
    .flatMap(({ atMs, text }, at) => {
      const { when, ...fault } = text ?? {};
      const moment = when === undefined ? {} : { when };
      return text === null ? [] : [{ id: `f${at + 1}`, ...fault, at: `${atMs}ms`, ...moment }];
    });
}

interface Drawn {
  readonly atMs: number;
  readonly who: string;
  /** Null: the fault could change nothing. */
  readonly text: FaultText | null;
}

/**
 * Isolates leaders as they send a change of members, so that a successor overturns it, and one
 * replica before it holds any entry.
 */
function aimPartitions(prng: Prng, faults: readonly Drawn[], { replicas }: FaultDraws): Drawn[] {
  const isolate = (who: string, atMs: number, more: FaultText = {}): Drawn => ({
    atMs,
    who,
    text: { partition: `isolate:${who}`, for: `${prng.between('while', 100, 900)}ms`, ...more },
  });
  const aimed = faults
    .filter(({ text }) => (text?.addReplica ?? text?.removeReplica ?? text?.replace) !== undefined)
    .filter(() => prng.chance('overturned', 1, 2))
    .map(({ atMs }) =>
      isolate('leader', atMs + prng.pick('step', [0, 20]), { when: { moment: 'changing' } }),
    );
  if (prng.chance('from the start', 1, 2))
    aimed.push(isolate(prng.pick('who', slotsOf(replicas)), 1));
  return aimed;
}

/** Some faults hit the target of the one before, soon after it, so that the two overlap. */
function drawFault(prng: Prng, kind: DrawnKind, draws: FaultDraws, before?: Drawn): Drawn {
  const { waits, moments, changesMembers = false } = draws.leaning;
  const isLeader = prng.chance('leader', 3, 5);
  const follows = before !== undefined && prng.chance('follows', 2, 5);
  const atMs = follows
    ? Math.min(draws.safetyMs, before.atMs + prng.below('after', 60))
    : prng.between('at', 1, draws.safetyMs);
  const slots = slotsOf(draws.replicas);
  const anyone = isLeader ? 'leader' : slots[prng.below('position', slots.length)]!;
  const who = follows ? before.who : anyone;
  // After a long absence a member lacks more than the others' logs hold.
  const longestMs = prng.pick('longest', [100, 100, 700, 700, 700, draws.safetyMs]);
  const duration = `${prng.between('while', 1, longestMs)}ms`;
  const times = prng.between('times', 1, 5);
  const text = DRAWS[kind].draw({
    prng,
    who,
    slots,
    last: draws.last,
    duration,
    times,
    changesMembers,
  });
  if (text === null || !prng.chance('waits', waits, 20)) return { atMs, who, text };
  return { atMs, who, text: { ...text, when: { moment: prng.pick('moment', moments) } } };
}
