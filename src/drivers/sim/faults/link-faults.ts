/**
 * Faults of links in a simulated world. Each fault adds its effect to a link and later takes it
 * back.
 */
import type { LinkConditions } from '../../../scenario/sim-block.js';
import type { DirectedLink } from '../../../scenario/faults/links.js';
import type { LinkTrouble } from '../../../scenario/types.js';
import type { Touched } from '../link.js';
import type { SimWorld } from '../world.js';

/** The state of a link while faults lie on it. */
interface Troubled {
  /** The link's conditions without any fault. */
  readonly calm: LinkConditions;
  readonly troubles: LinkTrouble[];
  cuts: number;
}

/** An overtaken message comes later than its normal delay can explain. */
const OVERTAKEN_LEAST_US = 2_000;

export class LinkFaults {
  readonly #world: SimWorld;
  readonly #troubled = new Map<Touched, Troubled>();

  constructor(world: SimWorld) {
    this.#world = world;
  }

  /**
   * Returns a function that takes the fault back. Two faults on one link add up, and end
   * separately.
   *
   * @param trouble  null cuts the links
   */
  install(links: readonly DirectedLink[], trouble: LinkTrouble | null): () => void {
    const touched = links.flatMap((link) => this.#world.link(link) ?? []);
    for (const link of touched) this.#change(link, trouble, 1);
    return () => {
      for (const link of touched) this.#change(link, trouble, -1);
    };
  }

  /** How many messages met such trouble on these links. A delay meets all, a chance only some. */
  met(links: readonly DirectedLink[], { delayMaxMs }: LinkTrouble): number {
    const touched = links.flatMap((link) => this.#world.link(link) ?? []);
    return touched.reduce((sum, { sent, struck }) => sum + (delayMaxMs > 0 ? sent : struck), 0);
  }

  #change(link: Touched, trouble: LinkTrouble | null, by: 1 | -1): void {
    const troubled = this.#of(link);
    if (trouble === null) troubled.cuts += by;
    else if (by === 1) troubled.troubles.push(trouble);
    else troubled.troubles.splice(troubled.troubles.indexOf(trouble), 1);
    link.cut = troubled.cuts > 0;
    link.conditions = troubled.troubles.reduce(worsened, troubled.calm);
    if (troubled.cuts === 0 && troubled.troubles.length === 0) this.#troubled.delete(link);
  }

  #of(link: Touched): Troubled {
    const known = this.#troubled.get(link);
    if (known !== undefined) return known;
    const troubled = { calm: link.conditions, troubles: [], cuts: 0 };
    this.#troubled.set(link, troubled);
    return troubled;
  }
}

function worsened(conditions: LinkConditions, trouble: LinkTrouble): LinkConditions {
  const delayMinUs = conditions.delayMinUs + Math.round(trouble.delayMinMs * 1_000);
  const delayMaxUs = conditions.delayMaxUs + Math.round(trouble.delayMaxMs * 1_000);
  const perMille = (before: number, perMillion: number): number =>
    Math.min(1_000, before + perMillion / 1_000);
  return {
    delayMinUs,
    delayMaxUs,
    lossPerMille: perMille(conditions.lossPerMille, trouble.lossPerMillion),
    duplicatePerMille: perMille(conditions.duplicatePerMille, trouble.duplicatePerMillion),
    reorderPerMille: perMille(conditions.reorderPerMille, trouble.reorderPerMillion),
    reorderMaxUs: Math.max(conditions.reorderMaxUs, 2 * delayMaxUs, OVERTAKEN_LEAST_US),
  };
}
