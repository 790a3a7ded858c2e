/** A healed run without one of its members: targets, sides, the core and links follow. */
import { positionOf, slotsOf } from '../../base/member.js';
import { FAULT_KINDS, factsOf } from '../../scenario/faults/catalog.js';
import type { FaultText, Scenario } from '../../scenario/schema.js';
import { messageFaultsIn, faultsIn, withMessageFaults, withFaults } from './events.js';

/** The new name of a slot; null: the member is gone. */
type Rename = (slot: string) => string | null;

/**
 * Returns null if the rest of the core is not a majority, because it would not have to make
 * progress.
 */
export function withoutReplica(of: Scenario, gone: number): Scenario | null {
  const slots = slotsOf(Number(of.replicas ?? 3));
  const left = slots.length - 1;
  const rename: Rename = (slot) => {
    const at = positionOf(slot);
    return at === gone ? null : at > gone ? `r${at}` : slot;
  };
  const { core: all = slots, ...sim } = of.sim ?? {};
  const core = all.flatMap((slot) => rename(slot) ?? []);
  if (core.length * 2 <= left) return null;
  const fates = messageFaultsIn(of).flatMap((fate) => {
    const ends = fate.link.split(' to ').map((end) => (/^r\d$/.test(end) ? rename(end) : end));
    return ends.includes(null) ? [] : [{ ...fate, link: ends.join(' to ') }];
  });
  const faults = faultsIn(of).flatMap((fault) => renamed(fault, rename, left) ?? []);
  const less = { ...of, replicas: left, sim: core.length === left ? sim : { ...sim, core } };
  return withMessageFaults(withFaults(less, faults), fates);
}

/** Null: the fault has nothing left to act on. That of the member that is gone hits leaders. */
function renamed(fault: FaultText, rename: Rename, left: number): FaultText | null {
  const parts: [string, unknown][] = [];
  for (const [key, value] of Object.entries(fault)) {
    const isName = key === 'id' || key === 'after' || typeof value !== 'string';
    const isSides = FAULT_KINDS.some((kind) => kind === key && factsOf(kind).strikes === 'links');
    if (isName) parts.push([key, value]);
    else if (isSides && /[/+]/.test(value)) {
      const sides = sidesWithout(value, rename, left);
      if (sides === null) return null;
      parts.push([key, sides]);
    } else {
      const said = value.replaceAll(/\br[1-9]\b/g, (slot) => rename(slot) ?? 'leader');
      // Handing over to the leader is handing over to nobody in particular.
      if (key !== 'to' || said !== 'leader') parts.push([key, said]);
    }
  }
  return Object.fromEntries(parts);
}

function sidesWithout(text: string, rename: Rename, left: number): string | null {
  const [, way = '', list = ''] = /^(from:|to:)?(.*)$/.exec(text)!;
  const sides = list
    .split('/')
    .map((side) => side.split('+').flatMap((slot) => rename(slot) ?? []));
  const isWhole = sides.length === 1 && sides[0]!.length === left;
  if (isWhole || sides.some((side) => side.length === 0)) return null;
  return `${way}${sides.map((side) => side.join('+')).join('/')}`;
}
