/** The faults of a run: when each was in force, on whom, and how the cluster recovered from it. */
import { getOrInsert } from '../../base/collections.js';
import { listOf, objectOf, textOf, type Json } from '../../base/json.js';
import { numberOrNull } from './fields.js';
import type { FaultBand } from './types.js';

interface Course {
  kind: string;
  slot: string;
  links: string;
  fromMs: number | null;
  toMs: number | null;
  state: string;
  reason: string;
  /** How long it was planned to last; 0: it strikes once, or the plan does not have it. */
  forMs: number;
}

export class Bands {
  readonly #courses = new Map<string, Course>();

  /** Faults of the plan are listed even if no event names them; those of other drivers are not. */
  planned(plan: Json, driver: string): void {
    const left = new Set<string>();
    for (const fault of listOf(plan['faults'])) {
      const id = textOf(fault['id']);
      const on = fault['on'];
      const isOthers = Array.isArray(on) && !on.includes(driver);
      if (isOthers || left.has(textOf(objectOf(fault['trigger'])['fault']))) left.add(id);
      else if (id !== '') {
        const action = objectOf(fault['action']);
        const course = this.#courseOf(id);
        course.kind = textOf(action['kind']);
        course.forMs = numberOrNull({ ...objectOf(action['dose']), ...action }, 'forMs') ?? 0;
      }
    }
  }

  fault(atMs: number, event: Json): void {
    const course = this.#courseOf(textOf(event['id']));
    const state = textOf(event['state']);
    course.kind = textOf(event['fault']);
    course.slot = textOf(event['slot']) || course.slot;
    course.links = textOf(objectOf(event['links'])['text']) || course.links;
    course.reason = textOf(event['reason']) || course.reason;
    if (state === 'healed') course.toMs = atMs;
    else course.state = state;
    if (state !== 'healed') course.fromMs = atMs;
  }

  /**
   * @param summaries  of the run's summary: in the order of the plan, added faults last
   * @param lastMs  the end of the run, which also ends the faults that are in force
   */
  all(summaries: readonly Json[], originMs: number, lastMs: number): FaultBand[] {
    return [...this.#courses].map(([id, course], at) => {
      const summary = summaries[at] ?? {};
      const { kind, slot, links, fromMs, forMs } = course;
      const isInForce = fromMs !== null && forMs > 0 && course.state === 'installed';
      const toMs = course.toMs ?? (isInForce ? Math.min(lastMs, fromMs + forMs) : null);
      return {
        id,
        kind,
        slot,
        links,
        fromMs: fromMs === null ? (numberOrNull(summary, 'atMs') ?? 0) : fromMs - originMs,
        toMs: toMs === null ? null : toMs - originMs,
        state: textOf(summary['status']) || course.state,
        reason: textOf(summary['reason']) || course.reason,
        newLeaderMs: numberOrNull(summary, 'newLeaderMs'),
        firstMessageMs: numberOrNull(summary, 'firstMessageMs'),
        caughtUpMs: numberOrNull(summary, 'caughtUpMs'),
      };
    });
  }

  #courseOf(id: string): Course {
    const rest = { links: '', fromMs: null, toMs: null, reason: '', forMs: 0 };
    const course = { kind: '', slot: '', ...rest, state: 'uncovered' };
    return getOrInsert(this.#courses, id, () => course);
  }
}
