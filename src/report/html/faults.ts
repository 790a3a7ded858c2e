/** The faults of a run: when each was active, on what, and how the cluster recovered from it. */
import { getOrInsert } from '../../base/collections.js';
import { listOf, objectOf, textOf, type Json } from '../../base/json.js';
import { numberOrNull } from './fields.js';
import type { FaultBand } from './types.js';

interface FaultState {
  kind: string;
  slot: string;
  links: string;
  fromMs: number | null;
  toMs: number | null;
  state: string;
  reason: string;
  /** How long it was planned to last; 0: it has no duration, or the plan does not have it. */
  forMs: number;
}

export class FaultBands {
  readonly #faults = new Map<string, FaultState>();

  /** Faults of the plan are listed even if no event names them; those of other drivers are not. */
  addPlan(plan: Json, driver: string): void {
    const left = new Set<string>();
    for (const fault of listOf(plan['faults'])) {
      const id = textOf(fault['id']);
      const on = fault['on'];
      const isOthers = Array.isArray(on) && !on.includes(driver);
      if (isOthers || left.has(textOf(objectOf(fault['trigger'])['fault']))) left.add(id);
      else if (id !== '') {
        const action = objectOf(fault['action']);
        const known = this.#stateOf(id);
        known.kind = textOf(action['kind']);
        known.forMs = numberOrNull({ ...objectOf(action['dose']), ...action }, 'forMs') ?? 0;
      }
    }
  }

  addEvent(atMs: number, event: Json): void {
    const known = this.#stateOf(textOf(event['id']));
    const state = textOf(event['state']);
    known.kind = textOf(event['fault']);
    known.slot = textOf(event['slot']) || known.slot;
    known.links = textOf(objectOf(event['links'])['text']) || known.links;
    known.reason = textOf(event['reason']) || known.reason;
    if (state === 'healed') known.toMs = atMs;
    else known.state = state;
    if (state !== 'healed') known.fromMs = atMs;
  }

  /**
   * @param summaries  of the run's summary: in the order of the plan, added faults last
   * @param lastMs  the end of the run, which also ends the faults that are active
   */
  all(summaries: readonly Json[], originMs: number, lastMs: number): FaultBand[] {
    return [...this.#faults].map(([id, known], at) => {
      const summary = summaries[at] ?? {};
      const { kind, slot, links, fromMs, forMs } = known;
      const isActive = fromMs !== null && forMs > 0 && known.state === 'installed';
      const toMs = known.toMs ?? (isActive ? Math.min(lastMs, fromMs + forMs) : null);
      return {
        id,
        kind,
        slot,
        links,
        fromMs: fromMs === null ? (numberOrNull(summary, 'atMs') ?? 0) : fromMs - originMs,
        toMs: toMs === null ? null : toMs - originMs,
        state: textOf(summary['status']) || known.state,
        reason: textOf(summary['reason']) || known.reason,
        newLeaderMs: numberOrNull(summary, 'newLeaderMs'),
        firstMessageMs: numberOrNull(summary, 'firstMessageMs'),
        caughtUpMs: numberOrNull(summary, 'caughtUpMs'),
      };
    });
  }

  #stateOf(id: string): FaultState {
    const rest = { links: '', fromMs: null, toMs: null, reason: '', forMs: 0 };
    const known = { kind: '', slot: '', ...rest, state: 'uncovered' };
    return getOrInsert(this.#faults, id, () => known);
  }
}
