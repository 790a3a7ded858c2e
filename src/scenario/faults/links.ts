/**
 * Finds the links that a fault touches when it fires, in the same way on every driver. Members are
 * given by their position. The origin's position is the number of slots.
 */
import { maxOf } from '../../base/collections.js';
import type { Slot } from '../../base/member.js';
import { cutsOfShape, SHAPE_MEMBERS_MIN, shapeShift, type Shape } from './topologies.js';
import type { LinkAction, LinkSelection, Target } from '../types.js';

/** One direction of a link. */
export interface DirectedLink {
  readonly from: number;
  readonly to: number;
}

export interface TouchedLinks {
  readonly links: readonly DirectedLink[];
  /**
   * Members that are cut off from the side that continues. The budget counts them while nothing
   * gets through to or from them.
   */
  readonly apart: readonly number[];
  readonly parted: Parted;
}

/** The report of a fault of links. */
export interface Parted {
  /** The separated members: `r1 | r2 r3`; one way, `from r1 to r2 r3`; or `links of r1`. */
  readonly text: string;
  /** Members that a partition leaves without a majority. A leader among them will be replaced. */
  readonly outvoted: readonly Slot[];
  /** Members that another member may not reach. They may fall behind while the fault lasts. */
  readonly hindered: readonly Slot[];
  /** Members that the origin cannot reach. A leader among them mirrors nothing new. */
  readonly unfed: readonly Slot[];
}

/** The state of the cluster when a selection is resolved. */
export interface ClusterView {
  readonly slots: readonly Slot[];
  /** The slots that hold a member; not given: all. */
  readonly seated?: readonly Slot[];
  /** Position of the member that serves; null: there is none. */
  readonly leader: number | null;
  /** Position of the member that a target names now; null: there is none, or it is down. */
  readonly positionOf: (target: Target) => number | null;
}

/**
 * Null: a member that the fault names does not exist now, or everybody at one end of its links is
 * down, so it would separate nobody.
 */
export function touchedLinks(action: LinkAction, standing: ClusterView): TouchedLinks | null {
  const { links } = action;
  const touched =
    links.kind === 'shape'
      ? touchedByShape(action, links, standing)
      : touchedBySides(action, links, standing);
  return touched?.links.some((link) => isInUse(link, standing)) === true ? touched : null;
}

/** The positions of all members. */
function everyoneOf({ slots, seated = slots }: ClusterView): number[] {
  return slots.flatMap((slot, at) => (seated.includes(slot) ? at : []));
}

/** Whether both ends are up. The origin always is. */
function isInUse({ from, to }: DirectedLink, { slots, positionOf }: ClusterView): boolean {
  return [from, to].every((at) => {
    const slot = slots[at];
    return slot === undefined || positionOf({ kind: 'slot', slot }) !== null;
  });
}

function touchedBySides(
  action: LinkAction,
  selection: Exclude<LinkSelection, { kind: 'shape' }>,
  standing: ClusterView,
): TouchedLinks | null {
  const sides = sidesOf(selection, standing);
  if (sides === null) return null;
  const { between } = action;
  const { way = 'both' } =
    selection.kind === 'isolate' || selection.kind === 'sides' ? selection : {};
  const greatest =
    selection.kind === 'isolate'
      ? sides[1]!
      : sides.reduce((best, side) => (side.length > best.length ? side : best));
  const apart = sides.filter((side) => side !== greatest).flat();
  const fromOrigin = selection.kind === 'all' ? sides.flat() : apart;
  // A member that joins while the fault lasts is on the side that continues, if there is one.
  const everyone = everyoneOf(standing);
  const empty = [...standing.slots.keys()].filter((at) => !everyone.includes(at));
  const later =
    selection.kind === 'all'
      ? [...sides, ...empty.map((at) => [at])]
      : sides.map((side) => (side === greatest ? [...side, ...empty] : side));
  const links = [
    ...(between === 'origin' ? [] : across(later, way)),
    ...(between === 'peers' ? [] : withOrigin(fromOrigin, standing.slots.length, way)),
  ];
  const isCutOff = action.kind === 'partition' && between !== 'origin';
  const { slots } = standing;
  const outvoted = sides.filter((side) => side.length * 2 <= everyone.length).flat();
  const namesOfAll = (positions: readonly number[]): Slot[] => positions.map((at) => slots[at]!);
  return {
    links,
    apart: isCutOff ? apart : [],
    parted: {
      text: partedText(action, namesOf(action, sides, greatest, slots), way),
      outvoted: isCutOff ? namesOfAll(outvoted) : [],
      hindered: between === 'origin' ? [] : namesOfAll(apart),
      unfed: isUnfed(action) ? namesOfAll(fromOrigin) : [],
    },
  };
}

/**
 * A shape cuts off no member by itself. A leader sees a majority wherever it stands, and members
 * that it does not see need not make progress during the fault. The budget still counts them, since
 * that many members cannot be lost on top.
 */
function touchedByShape(
  action: LinkAction,
  { shape, who }: Extract<LinkSelection, { kind: 'shape' }>,
  standing: ClusterView,
): TouchedLinks | null {
  const { slots, leader, positionOf } = standing;
  const everyone = everyoneOf(standing);
  const members = everyone.length;
  if (members < Math.min(SHAPE_MEMBERS_MIN[shape], slots.length)) return null;
  const place = who === null ? null : positionOf(who);
  if (who !== null && place === null) return null;
  const shift = place === null ? 0 : shapeShift(shape, everyone.indexOf(place), members);
  const cuts = cutsOfShape(shape, members, shift).map(
    ([from, to]) => [everyone[from]!, everyone[to]!] as const,
  );
  const unseenBy = (at: number): number[] => cuts.flatMap(([from, to]) => (from === at ? to : []));

  const weak = everyone.filter((at) => (members - unseenBy(at).length) * 2 <= members);
  const inTrouble = everyone.filter((at) => unseenBy(at).length > 0);
  const isCutOff = action.kind === 'partition' && action.between !== 'origin';
  const links = [
    ...(action.between === 'origin' ? [] : cuts.map(([from, to]) => ({ from, to }))),
    ...(action.between === 'peers' ? [] : withOrigin(inTrouble, slots.length, 'both')),
  ];
  const apart = weak.length > 0 ? weak : unseenMost(everyone, unseenBy, leader ?? 0);
  return {
    links,
    apart: isCutOff ? apart : [],
    parted: {
      text: shapeText(shape, place === null ? null : slots[place]!),
      outvoted: isCutOff ? weak.map((at) => slots[at]!) : [],
      hindered: action.between === 'origin' ? [] : inTrouble.map((at) => slots[at]!),
      unfed: isUnfed(action) ? inTrouble.map((at) => slots[at]!) : [],
    },
  };
}

function isUnfed({ kind, between }: LinkAction): boolean {
  return kind === 'partition' && between !== 'peers';
}

/**
 * As many members as the one that sees least does not see: first those that the leader does not
 * see, then others.
 */
function unseenMost(
  everyone: readonly number[],
  unseenBy: (at: number) => readonly number[],
  leader: number,
): number[] {
  const most = maxOf(everyone.map((at) => unseenBy(at).length));
  const unseen = unseenBy(leader);
  const others = everyone.filter((at) => at !== leader && !unseen.includes(at));
  return [...unseen, ...others].slice(0, most);
}

function shapeText(shape: Shape, who: Slot | null): string {
  return who === null ? shape : `${shape}:${who}`;
}

/** A selection as written, before members are found for its roles. */
export function selectionText(selection: LinkSelection): string {
  switch (selection.kind) {
    case 'all':
      return 'all';
    case 'sides': {
      const { way, sides } = selection;
      if (way !== undefined) return `${way}:${sides[0]!.join('+')}`;
      return sides.map((side) => side.join(' ')).join(' | ');
    }
    case 'isolate': {
      const word = selection.way === 'both' ? 'isolate' : selection.way;
      return `${word}:${targetWord(selection.who)}`;
    }
    case 'shape':
      return shapeText(selection.shape, selection.who === null ? null : targetWord(selection.who));
    case 'minority':
      return `minority:${selection.withLeader ? 'with' : 'without'}-leader`;
  }
}

/** A target as written. */
export function targetWord(target: Target): string {
  switch (target.kind) {
    case 'slot':
      return target.slot;
    case 'follower':
      return target.which === 'first' ? 'follower' : `follower:${target.which}`;
    default:
      return target.kind;
  }
}

/** The sides by name. The origin is on the largest side, or separate from all that are cut off. */
function namesOf(
  { links, between }: LinkAction,
  sides: readonly (readonly number[])[],
  greatest: readonly number[],
  slots: readonly Slot[],
): string[] {
  const areAll = links.kind === 'all';
  const name = (side: readonly number[]): string => side.map((at) => slots[at]).join(' ');
  if (between === 'peers') return sides.map(name);
  const apart = areAll ? sides : sides.filter((side) => side !== greatest);
  if (between === 'origin') return [name(apart.flat()), 'origin'];
  if (areAll) return [...sides.map(name), 'origin'];
  return sides.map((side) => (side === greatest ? `${name(side)} origin` : name(side)));
}

function partedText(
  { kind, links }: LinkAction,
  names: readonly string[],
  way: 'both' | 'from' | 'to',
): string {
  const [one = '', ...others] = names;
  if (way === 'from') return `from ${one} to ${others.join(' ')}`;
  if (way === 'to') return `to ${one} from ${others.join(' ')}`;
  if (kind === 'partition' || links.kind !== 'isolate') return names.join(' | ');
  return others.includes('origin') ? names.join(' | ') : `links of ${one}`;
}

/** Whether the serving member can resolve a selection without asking others. */
export function isKnownToLeader({ links }: LinkAction): boolean {
  const who = links.kind === 'isolate' || links.kind === 'shape' ? links.who : null;
  return who === null || who.kind === 'leader' || who.kind === 'slot';
}

/** Sides without links between them. The side of an isolated member comes first. */
function sidesOf(
  selection: Exclude<LinkSelection, { kind: 'shape' }>,
  standing: ClusterView,
): number[][] | null {
  const everyone = everyoneOf(standing);
  switch (selection.kind) {
    case 'all':
      return everyone.map((at) => [at]);
    case 'sides': {
      const sides = selection.sides.map((side) =>
        side.map((slot) => standing.slots.indexOf(slot)).filter((at) => everyone.includes(at)),
      );
      const named = sides.flat();
      const rest = everyone.filter((at) => !named.includes(at));
      return rest.length === 0 ? sides : [...sides, rest];
    }
    case 'isolate': {
      const who = standing.positionOf(selection.who);
      return who === null ? null : [[who], everyone.filter((at) => at !== who)];
    }
    case 'minority': {
      if (standing.leader === null) return null;
      const minority = minorityOf(everyone, standing.leader, selection.withLeader);
      return [minority, everyone.filter((at) => !minority.includes(at))];
    }
  }
}

/** The largest minority, with the leader first or without the leader, otherwise by slot. */
function minorityOf(everyone: readonly number[], leader: number, withLeader: boolean): number[] {
  const size = Math.max(1, Math.floor((everyone.length - 1) / 2));
  const others = everyone.filter((at) => at !== leader);
  const ordered = withLeader ? [leader, ...others] : others;
  return ordered.slice(0, size);
}

/** Every link between two sides. One way: only the links that leave or reach the first side. */
function across(
  sides: readonly (readonly number[])[],
  way: 'both' | 'from' | 'to',
): DirectedLink[] {
  return sides.flatMap((side, one) =>
    sides.flatMap((other, two) => {
      const isWanted = way === 'both' || (way === 'from') === (one === 0);
      if (one === two || !isWanted) return [];
      return side.flatMap((from) => other.map((to) => ({ from, to })));
    }),
  );
}

/** The links between these members and the origin. */
function withOrigin(
  members: readonly number[],
  origin: number,
  way: 'both' | 'from' | 'to',
): DirectedLink[] {
  return members.flatMap((member) => [
    ...(way === 'to' ? [] : [{ from: member, to: origin }]),
    ...(way === 'from' ? [] : [{ from: origin, to: member }]),
  ]);
}
