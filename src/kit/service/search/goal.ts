/** What a fault looks for in the trial without a fault. */
import type { Prng } from '../../../base/prng.js';
import type { Baseline } from './baseline.js';
import type { Shape } from './exchange-shapes.js';
import type { ArmOptions, FaultPoint } from './fault-point.js';

export type Point = Omit<FaultPoint, 'fault'>;

/** A path through a handler, in words, and the deliveries that took it. */
export interface Aim {
  readonly of: string;
  readonly deliveries: readonly string[];
}

/** Points that test the same situation, so that the proof of one is enough. */
export interface Goal {
  readonly points: readonly Point[];
  /** Of points in a handler: what it handles, how long it took at most, and whether it is mostly too quick for a signal. */
  readonly handler?: { readonly of: string; readonly lengthMs: number; readonly isQuick: boolean };
  /** If its messages take several paths, and these points are for an unusual one. */
  readonly path?: Aim;
  /** It repeats another goal with other messages in flight, or with other instances at work. */
  readonly isRepeat?: boolean;
  /** Its one point repeats a fault at another message. Without a proof it is named, and prevents no pass. */
  readonly isExtra?: boolean;
  /** Of a point at an exchange: what recognises it. */
  readonly shape?: Shape;
  /** The same by its words, whatever came before it. */
  readonly wordedShape?: Shape;
  /** The count of the last message of its path with as many exchanges, if this one comes before its ack. */
  readonly lastNth?: number;
  /** Whether that exchange got no response, as a goodbye does. */
  readonly isUnanswered?: boolean;
  /** Whether no ack, term or reply of its message followed that exchange and its response. */
  readonly isUnconfirmed?: boolean;
  /** Whether that exchange belongs to no message, so that another trial may not have it. */
  readonly mayNotRecur?: boolean;
}

/** Why a fault has no point. */
export interface Absence {
  readonly cause: 'notApplicable' | 'hidden';
  readonly reason: string;
}

export const HIDDEN: Absence = { cause: 'hidden', reason: 'TLS hides the frames' };

interface Setting {
  readonly baseline: Baseline;
  readonly options: ArmOptions;
  readonly prng: Prng;
}

export type PointFinder = (setting: Setting) => readonly Goal[] | Absence;

/** A signal rarely arrives within a handler that is quicker than this. */
export const QUICK_MS = 5;

/** A fault comes after some work, but early enough for more work to follow. */
const NTH_MAX = 3;

/** Which of `count` frames gets the point in this round, from 1. */
export function placeIn(count: number, round: number): number {
  // The last one leaves no later work, so it is taken only if there is no other.
  const last = Math.max(count - 1, Math.min(count, round + 1));
  return Math.min(last, Math.min(NTH_MAX, Math.ceil(count / 3)) + round);
}

/** The same goals, with more fields in each point. */
export function goalsWith(fields: Point, goals: readonly Goal[]): Goal[] {
  return goals.map((goal) => ({
    ...goal,
    points: goal.points.map((point) => ({ ...point, ...fields })),
  }));
}

/** The goals that any of them finds. */
export function allOf(...finders: readonly PointFinder[]): PointFinder {
  return (setting) =>
    finders.flatMap((find) => {
      const goals = find(setting);
      return 'cause' in goals ? [] : goals;
    });
}

export function absent(reason: string): Absence {
  return { cause: 'notApplicable', reason };
}
