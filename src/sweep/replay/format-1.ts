/**
 * Reads the replay files of the first release, JSON with `format: 1`, and turns them into scenarios
 * that give the same run.
 */
import { LockstepError, toErrorData, usageError } from '../../base/errors.js';
import { slotsOf } from '../../base/member.js';
import { formatDuration } from '../../base/units.js';
import { issueError } from '../../scenario/schema-errors.js';
import { parseJson } from '../../io/json.js';
import { factsOf, isMemberKind } from '../../scenario/faults/catalog.js';
import type { FaultText, Scenario } from '../../scenario/schema.js';
import { cutsOfShape, shapeShift } from '../../scenario/faults/topologies.js';
import { checkMessageFaults } from '../../scenario/sim-block.js';
import { statedConditions } from '../../drivers/sim/conditions.js';
import {
  firstSchema,
  type FirstAction,
  type FirstFault,
  type FirstPlan,
} from './format-1-schema.js';
import type { SeedFailure } from '../../run/seed-report.js';

export interface FirstReplay {
  /** States the failure that was found, unless it has been fixed since. */
  readonly scenario: Scenario;
  /** The verdict of `failure`, or `held` once the bug is fixed. */
  readonly expected: 'held' | SeedFailure['verdict'];
  /** The failure that the file was written for. */
  readonly failure: SeedFailure;
}

/** Parses a replay file. `name` is the name of the file in errors. Errors: usage, one line. */
export function parseReplay(json: string, name: string): FirstReplay {
  try {
    const raw = jsonOf(json);
    const result = firstSchema.safeParse(raw);
    if (!result.success) throw issueError(result.error.issues, raw, firstSchema);
    const { about, expect: expected, failure, plan } = result.data;
    checkPlan(plan);
    const scenario = scenarioOf(plan, about);
    const found = expected === 'held' ? {} : { found: failure };
    return { scenario: { ...scenario, sim: { ...scenario.sim, ...found } }, expected, failure };
  } catch (error) {
    const { code, message } = toErrorData(error);
    if (code !== 'usage') throw error;
    throw new LockstepError('usage', `${name}: ${message}`);
  }
}

/** A likely mistake is to pass a scenario instead. */
function jsonOf(text: string): unknown {
  try {
    return parseJson(text);
  } catch (error) {
    const { message } = toErrorData(error);
    const hint = text.trim() === '' ? '' : '; use lockstep run for a scenario';
    throw new LockstepError('usage', `${message}${hint}`);
  }
}

/** Checks what the schema cannot: named members exist, and lists are in order. */
function checkPlan(plan: FirstPlan): void {
  const { replicas, core, faults, origin, fates = [] } = plan;
  const known = (where: string, position: unknown): void => {
    if (typeof position !== 'number' || position < replicas) return;
    throw usageError(where, position, `a position below ${replicas}, the number of replicas`);
  };
  core.forEach((position, at) => known(`plan.core[${at}]`, position));
  if (core.length === 0 || new Set(core).size < core.length) {
    throw usageError('plan.core', core, 'a list of different positions, at least one');
  }
  const ids = faults.map(idOf);
  faults.forEach(({ atMs, target, action }, at) => {
    const where = `plan.faults[${at}]`;
    known(`${where}.target`, target);
    if (action.kind === 'stepDown') known(`${where}.action.to`, action.to);
    const beforeMs = faults[at - 1]?.atMs ?? 0;
    if (atMs < beforeMs) throw usageError(`${where}.atMs`, atMs, `${beforeMs} or later`);
    if (ids.indexOf(ids[at]!) < at) throw usageError(`${where}.id`, ids[at], 'used once only');
  });
  origin.gaps.forEach(({ after }, at) => {
    const least = at === 0 ? 0 : origin.gaps[at - 1]!.after + 1;
    if (after >= least && after <= origin.messages) return;
    const expected = `from ${least} to ${origin.messages}`;
    throw usageError(`plan.origin.gaps[${at}].after`, after, expected);
  });
  checkMessageFaults('plan', fates, slotsOf(replicas));
}

function scenarioOf(plan: FirstPlan, name: string): Scenario {
  const { seed, replicas, election, skip, timeScale, origin, beyondQuorum } = plan;
  const { conditions, tuning, load, fates = [], sentinelAfterMs = 0 } = plan;
  const slots = slotsOf(replicas);
  const { messages, size, rate, gaps } = origin;
  const isWhole = plan.core.length === replicas;
  return {
    version: 1,
    name,
    seed,
    replicas,
    election,
    timeScale,
    mirror: { skip },
    origin: {
      synthetic: {
        messages,
        size,
        ...(rate !== null && { rate }),
        ...(gaps.length > 0 && { gaps: [...gaps] }),
      },
    },
    faults: plan.faults.flatMap((fault, at) => faultText(fault, idOf(fault, at), slots)),
    ...(beyondQuorum === true && { beyondQuorum }),
    expect: { covered: [] },
    sim: {
      healAfter: formatDuration(plan.safetyMs),
      faultModel: 'swarm',
      ...(!isWhole && { core: plan.core.map((at) => slots[at]!) }),
      ...(sentinelAfterMs > 0 && { restAfter: formatDuration(sentinelAfterMs) }),
      ...statedConditions(conditions),
      ...(tuning !== undefined && { tuning }),
      ...(load !== undefined && { load }),
      ...(fates.length > 0 && { fates: [...fates] }),
    },
  };
}

function idOf({ id }: FirstFault, at: number): string {
  return id ?? `f${at + 1}`;
}

/** A scenario has no durations of 0, so those become one microsecond. */
function span(ms: number): string {
  return formatDuration(Math.max(ms, 0.001));
}

/** Empty for a fault that can change nothing, whatever the run does. */
function faultText(fault: FirstFault, id: string, slots: readonly string[]): FaultText[] {
  const { atMs, when, target } = fault;
  const text = actionText(fault.action, target === 'leader' ? target : slots[target]!, slots);
  if (text === null) return [];
  const moment = when === undefined ? {} : { when: { moment: when } };
  return [{ id, ...text, at: formatDuration(atMs), ...moment }];
}

function actionText(action: FirstAction, who: string, slots: readonly string[]): FaultText | null {
  switch (action.kind) {
    case 'stepDown': {
      const { to } = action;
      const next = typeof to === 'number' ? slots[to]! : (to ?? 'none');
      return next === who ? null : { stepDown: who, to: next };
    }
    case 'spoilAnswer':
    case 'spoilDelivery':
      return { [action.kind]: action.how, times: action.times };
    case 'delete':
      return { originDelete: `${action.first}..${action.last}` };
    case 'expire': {
      const { count, times, everyMs } = action;
      return { originExpire: count, ...(times > 1 && { every: span(everyMs), repeat: times }) };
    }
    case 'recreate':
      return { originRecreate: action.messages };
    case 'isolate':
    case 'partition':
    case 'topology':
    case 'cutOrigin':
      return partitionText(action, who, slots);
    default: {
      const { kind: old, ...parameters } = action;
      const kind = old === 'failWrite' ? 'failWrites' : old;
      const text: FaultText = { [kind]: isMemberKind(kind) ? who : factsOf(kind).strikes };
      for (const [name, value] of Object.entries<unknown>(parameters)) {
        Object.assign(text, RENAMED[name]?.(value as never) ?? { [name]: value });
      }
      return text;
    }
  }
}

/** Parameters that have another name or unit today. */
const RENAMED: Readonly<Record<string, (value: never) => FaultText>> = {
  forMs: (ms) => ({ for: span(ms) }),
  restartMs: (ms) => ({ restartAfter: span(ms) }),
  afterMs: (ms) => ({ by: span(ms) }),
  byMs: (ms) => ({ by: span(ms) }),
  writeUs: (us: number) => ({ by: span(us / 1_000) }),
  byPerMille: (by: number) => ({ factor: 1 + by / 1_000 }),
  how: (says) => ({ says }),
};

type LinkAction = Extract<
  FirstAction,
  { readonly kind: 'isolate' | 'partition' | 'topology' | 'cutOrigin' }
>;

const WAYS = { both: 'isolate', in: 'to', out: 'from' } as const;

function partitionText(
  action: LinkAction,
  who: string,
  slots: readonly string[],
): FaultText | null {
  const lasting = { for: span(action.forMs) };
  switch (action.kind) {
    case 'cutOrigin':
      return { partition: `isolate:${who}`, between: 'origin', ...lasting };
    case 'isolate':
      return slots.length === 1 ? null : { partition: `${WAYS[action.way]}:${who}`, ...lasting };
    case 'partition': {
      const isIn = (_: string, at: number): boolean => (action.mask & (1 << at)) !== 0;
      const side = slots.filter(isIn).join('+');
      const other = slots.filter((slot, at) => !isIn(slot, at)).join('+');
      if (side === '' || other === '') return null;
      const partition = action.way === 'out' ? `from:${side}` : `${side}/${other}`;
      return { partition, ...lasting };
    }
    case 'topology': {
      const { shape, shift } = action;
      const members = slots.length;
      if (cutsOfShape(shape, members, shift).length === 0) return null;
      if (shape === 'ring') return { partition: shape, ...lasting };
      const at = slots.findIndex((_, each) => shapeShift(shape, each, members) === shift % members);
      return { partition: `${shape}:${slots[at]}`, ...lasting };
    }
  }
}
