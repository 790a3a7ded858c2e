/** Faults as written -> faults as planned: kind, target, trigger and parameters, checked. */
import { ruleError, usageError } from '../../base/errors.js';
import type { Slot } from '../../base/member.js';
import type { FaultText } from '../schema.js';
import { leadingTarget, memberTarget } from './selections.js';
import { planTriggers, type FaultSource } from './triggers.js';
import type { FaultAction, FaultKind, FaultPlan, Target } from '../types.js';
import { FAULT_KINDS, factsOf, isMemberKind, isOfLeaders } from './catalog.js';
import { PARAMETERS, type Parameter } from './fault-fields.js';

/**
 * Plans one fault as written. A fault that fires repeatedly has several plans, named `id`,
 * `id#2`, `id#3`. Errors: usage.
 *
 * @param where  the fault's path; also its id if it has none
 * @param seed  times written as a range are drawn from it
 */
export function planFault(
  where: string,
  fault: FaultText,
  slots: readonly Slot[],
  { seed, replicas }: { readonly seed: number; readonly replicas: number },
): FaultPlan[] {
  const source = { where, fault, slots, replicas };
  const kind = kindOf(where, fault);
  const action = planAction(source, kind);
  const target = targetOf(where, fault, kind, slots);
  const id = fault.id ?? where;
  const repetitionId = (stroke: number): string => (stroke === 0 ? id : `${id}#${stroke + 1}`);
  return planTriggers(source, { id, seed, repetitionId }).map((trigger, stroke) => ({
    id: repetitionId(stroke),
    action,
    target,
    trigger,
    on: fault.on ?? null,
  }));
}

function kindOf(where: string, fault: FaultText): FaultKind {
  const [kind, ...others] = FAULT_KINDS.filter((known) => fault[known] !== undefined);
  if (kind !== undefined && others.length === 0) return kind;
  const found = kind === undefined ? 'no kind of fault' : [kind, ...others].join(' and ');
  throw usageError(where, found, `exactly one of ${FAULT_KINDS.join(', ')}`);
}

/** Builds the action with the row of its kind. */
function planAction(source: FaultSource, kind: FaultKind): FaultAction {
  checkParameters(source, kind);
  const { takes = {}, bounds, plan } = factsOf(kind);
  const given = { ...source, kind, value: source.fault[kind], takes, bounds };
  return { kind, ...plan?.(given) } as FaultAction;
}

/** Each of the two parameters that say how long a fault lasts, with the other. */
const LENGTHS: Partial<Record<Parameter, Parameter>> = { for: 'restartAfter', restartAfter: 'for' };

function checkParameters({ where, fault }: FaultSource, kind: FaultKind): void {
  const takes = (taker: FaultKind, parameter: Parameter): boolean =>
    parameter in (factsOf(taker).takes ?? {});
  for (const parameter of Object.keys(PARAMETERS) as Parameter[]) {
    if (fault[parameter] === undefined || takes(kind, parameter)) continue;
    const other = LENGTHS[parameter];
    if (other !== undefined && takes(kind, other))
      throw ruleError(`${where}.${parameter}`, `${kind} does not take it; write ${other}`);
    const owners = FAULT_KINDS.filter((known) => takes(known, parameter));
    const does = `${owners.join(', ')} ${owners.length === 1 ? 'does' : 'do'}`;
    throw ruleError(`${where}.${parameter}`, `${kind} does not take it; ${does}`);
  }
}

function targetOf(
  where: string,
  fault: FaultText,
  kind: FaultKind,
  slots: readonly Slot[],
): Target | null {
  if (!isMemberKind(kind)) return null;
  const read = isOfLeaders(kind) ? leadingTarget : memberTarget;
  return read(`${where}.${kind}`, fault[kind]!, slots);
}
