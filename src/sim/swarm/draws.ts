/**
 * Draws the faults of a run, as a scenario states them. Each fault has its own draws, labelled by
 * its number. Many faults wait for a moment, because a uniform time seldom falls between a vote and
 * its answer.
 */
import { slotsOf } from '../../base/member.js';
import type { Prng } from '../../base/prng.js';
import type { FaultText } from '../../scenario/schema.js';
import { SHAPE_MEMBERS_MIN, shapeShift } from '../../scenario/shapes.js';
import { ANSWER_FAULTS, DELIVERY_FAULTS, FALSEHOODS } from '../../scenario/untruths.js';
import { LEANINGS, type DrawnFault, type Leaning } from './focus.js';

export interface FaultDraws {
  readonly replicas: number;
  readonly safetyMs: number;
  /** The last sequence of the origin. */
  readonly last: number;
  readonly beyondQuorum: boolean;
  readonly leaning: Leaning;
}

const DRAWN = Object.keys(LEANINGS.mixed.chances) as DrawnFault[];
const FAULTS_MAX_BEYOND = 40;
/** Labels of draws that differ from the fault: under another label every seed is another run. */
const LABELS: Readonly<Partial<Record<DrawnFault, string>>> = {
  failWrites: 'failWrite',
  sides: 'partition',
  shape: 'topology',
  originDelete: 'delete',
  originExpire: 'expire',
  originRecreate: 'recreate',
};

export function drawFaults(prng: Prng, draws: FaultDraws): FaultText[] {
  const { chances, faultsMax } = draws.leaning;
  const kinds = DRAWN.filter((kind) => prng.chance(LABELS[kind] ?? kind, chances[kind] ?? 0, 20));
  if (draws.beyondQuorum) kinds.push('wipe', 'kill', 'killAll', 'isolate');
  if (kinds.length === 0) return [];
  const most = draws.beyondQuorum ? FAULTS_MAX_BEYOND : faultsMax;
  const faults = Array.from({ length: prng.below('count', most + 1) }, (_, at) =>
    drawFault(prng.fork(`${at + 1}`), prng.pick('kind', kinds), draws),
  );
  return faults
    .sort((a, b) => a.atMs - b.atMs)
    .flatMap(({ atMs, text }, at) => {
      const { when, ...fault } = text ?? {};
      const moment = when === undefined ? {} : { when };
      return text === null ? [] : [{ id: `f${at + 1}`, ...fault, at: `${atMs}ms`, ...moment }];
    });
}

interface Drawn {
  readonly atMs: number;
  /** Null: the fault could change nothing. */
  readonly text: FaultText | null;
}

function drawFault(prng: Prng, kind: DrawnFault, draws: FaultDraws): Drawn {
  const { waits, moments } = draws.leaning;
  const isLeader = prng.chance('leader', 3, 5);
  const atMs = prng.between('at', 1, draws.safetyMs);
  const slots = slotsOf(draws.replicas);
  const who = isLeader ? 'leader' : slots[prng.below('position', slots.length)]!;
  const text = drawText(prng, kind, { ...draws, who, slots });
  if (text === null || !prng.chance('waits', waits, 20)) return { atMs, text };
  return { atMs, text: { ...text, when: { moment: prng.pick('moment', moments) } } };
}

/** Some faults last to the end of the phase: members then lack more than the others' logs hold. */
function drawDuration(prng: Prng, { safetyMs }: FaultDraws): number {
  return prng.between('while', 1, prng.chance('long', 1, 8) ? safetyMs : 700);
}

interface Of extends FaultDraws {
  readonly who: string;
  readonly slots: readonly string[];
}

function drawText(prng: Prng, kind: DrawnFault, of: Of): FaultText | null {
  const { who, slots, last } = of;
  const forMs = drawDuration(prng, of);
  const lasting = { for: `${forMs}ms` };
  const times = prng.between('times', 1, 5);
  switch (kind) {
    case 'stepDown': {
      const other = slots[prng.below('to whom', slots.length)]!;
      const to = prng.pick('to', ['best', 'none', other]);
      return to === who ? null : { stepDown: who, to };
    }
    case 'flap':
    case 'wipe':
    case 'misorder':
      return { [kind]: who };
    case 'freeze':
    case 'clogOrigin':
      return { [kind]: who, ...lasting };
    case 'overrun':
      return { overrun: who, entries: prng.pick('entries', [0, 0, 1, 5]) };
    case 'clockRate':
      return { clockRate: who, factor: prng.pick('faster', [0.2, 0.7, 1.3, 2, 5]), ...lasting };
    case 'kill':
    case 'killAll':
    case 'failWrites':
    case 'failSync':
    case 'tornTail': {
      // Some members restart almost at once, into the election that their end caused.
      const isSoon = prng.chance('at once', 1, 3);
      const restartAfter = `${isSoon ? prng.between('soon', 1, 30) : forMs}ms`;
      return { [kind]: kind === 'killAll' ? 'all' : who, restartAfter };
    }
    case 'slowDisk':
      return { slowDisk: who, by: prng.pick('write', ['5ms', '50ms', '200ms']), ...lasting };
    case 'clog':
      return { clog: who, way: prng.pick('way', ['both', 'in', 'out']), ...lasting };
    case 'echo':
      return { echo: who, times: times * 4, by: `${prng.between('after', 50, 1_500)}ms` };
    case 'falsify':
      return { falsify: who, says: prng.pick('how', FALSEHOODS), ...lasting };
    case 'failPropose':
      return { failPropose: who, times, code: prng.pick('code', ['overrun', 'writeFailed']) };
    case 'isolate':
    case 'sides':
    case 'shape':
    case 'cutOrigin': {
      const partition = drawLinks(prng, kind, of);
      const between = kind === 'cutOrigin' ? ({ between: 'origin' } as const) : {};
      return partition === null ? null : { partition, ...between, ...lasting };
    }
    default:
      return drawOfOrigin(prng, kind, { last, forMs, times });
  }
}

type OfOrigin = Extract<
  DrawnFault,
  | ('dropConsumer' | 'refuseOpening' | 'loseDeliveries' | 'repeatDeliveries' | 'stallOrigin')
  | ('spoilAnswer' | 'spoilDelivery' | 'delayAnswer')
  | ('originDelete' | 'originExpire' | 'originRecreate')
>;

function drawOfOrigin(
  prng: Prng,
  kind: OfOrigin,
  of: { readonly last: number; readonly forMs: number; readonly times: number },
): FaultText {
  const { last, forMs, times } = of;
  switch (kind) {
    case 'dropConsumer':
      return { dropConsumer: 'origin' };
    case 'stallOrigin':
      return { stallOrigin: 'origin', for: `${forMs}ms` };
    case 'refuseOpening':
    case 'loseDeliveries':
    case 'repeatDeliveries':
      return { [kind]: 'origin', times };
    case 'spoilAnswer':
      return { spoilAnswer: prng.pick('how', ANSWER_FAULTS), times };
    case 'spoilDelivery':
      return { spoilDelivery: prng.pick('how', DELIVERY_FAULTS), times };
    case 'delayAnswer':
      return { delayAnswer: 'origin', times, by: `${prng.between('by', 1, 2_500)}ms` };
    case 'originDelete': {
      // One time in three everything up to a sequence: a purge.
      const to = prng.between('last', 1, last);
      return {
        originDelete: `${prng.chance('purge', 1, 3) ? 1 : prng.between('first', 1, to)}..${to}`,
      };
    }
    case 'originExpire':
      return {
        ...{ originExpire: prng.between('count', 1, 60) },
        ...{ every: `${forMs}ms`, repeat: 2 * times },
      };
    case 'originRecreate':
      return { originRecreate: prng.between('messages', 1, 2_000) };
  }
}

type DrawnLinks = Extract<DrawnFault, 'isolate' | 'sides' | 'shape' | 'cutOrigin'>;

/** The links of a partition; null: they separate nobody. */
function drawLinks(prng: Prng, kind: DrawnLinks, { who, slots }: Of): string | null {
  switch (kind) {
    case 'cutOrigin':
      return `isolate:${who}`;
    case 'isolate':
      return slots.length === 1 ? null : `${prng.pick('way', ['isolate', 'to', 'from'])}:${who}`;
    case 'sides': {
      const mask = prng.below('mask', 1 << slots.length);
      const isIn = (_: string, at: number): boolean => (mask & (1 << at)) !== 0;
      const side = slots.filter(isIn);
      const other = slots.filter((slot) => !side.includes(slot));
      if (side.length === 0 || other.length === 0) return null;
      const way = prng.pick('way', ['both', 'both', 'out']);
      return way === 'out' ? `from:${side.join('+')}` : `${side.join('+')}/${other.join('+')}`;
    }
    case 'shape': {
      const shapes = (['ring', 'bridge', 'spurs'] as const).filter(
        (shape) => slots.length >= SHAPE_MEMBERS_MIN[shape],
      );
      if (shapes.length === 0) return null;
      const shape = prng.pick('shape', shapes);
      const at = shapeShift(shape, prng.below('shift', slots.length), slots.length);
      return shape === 'ring' ? shape : `${shape}:${slots[at]}`;
    }
  }
}
