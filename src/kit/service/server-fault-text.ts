/** The argument of `nats.inject`: a fault of the catalog, without a trigger. */
import type * as z from 'zod';
import { ruleError, usageError } from '../../base/errors.js';
import { slotsOf } from '../../base/member.js';
import { FAULT_KINDS, factsOf, isMemberKind } from '../../scenario/faults/catalog.js';
import { planFault } from '../../scenario/faults/parse.js';
import { issueError } from '../../scenario/schema-errors.js';
import { streamFaultSchema } from '../../scenario/schema.js';
import type { FaultPlan, Target } from '../../scenario/types.js';
import { cannotOnServers } from '../../testbed/effects.js';

const TRIGGER = {
  id: true,
  at: true,
  after: true,
  delay: true,
  every: true,
  repeat: true,
} as const;
const schema = streamFaultSchema.omit(TRIGGER);

/**
 * A fault as in a scenario with `streams`, such as `{ upgrade: 'n1' }` or
 * `{ kill: 'leader', stream: 'ORDERS', restartAfter: '2s' }`. Server `n1` is also called `r1`.
 */
export type ServerFaultText = z.infer<typeof schema>;

interface Servers {
  readonly replicas: number;
  readonly canUpgrade: boolean;
  readonly hasOwnAccounts: boolean;
}

/**
 * `streams` is null if the fault names none. Errors: usage.
 *
 * @internal
 */
export function planServerFault(
  raw: unknown,
  { replicas, canUpgrade, hasOwnAccounts }: Servers,
): { plan: FaultPlan; streams: readonly string[] | null } {
  const result = schema.safeParse(raw);
  if (!result.success) throw issueError(result.error.issues, raw, schema);
  const { stream, ...text } = withSlots(result.data, replicas);
  const [plan] = planFault('inject', { ...text, at: '0ms' }, slotsOf(replicas), {
    seed: 1,
    replicas,
  });
  const { action } = plan!;
  const refuse = (why: string): never => {
    throw ruleError('inject', `${action.kind} cannot happen: ${why}`);
  };
  if (action.kind === 'upgrade' && !canUpgrade) refuse('natsOptions.upgradeTo names no server');
  if ((action.kind === 'metaStepDown' || action.kind === 'truncate') && !hasOwnAccounts)
    refuse('it needs accounts of lockstep, so leave out natsOptions.config');
  const setting = { replicas, canUpgrade, ownership: 'managed', workload: 'streams' } as const;
  const why = cannotOnServers(action, setting);
  if (why !== null) refuse(why);
  return { plan: plan!, streams: stream === undefined ? null : [stream].flat() };
}

/**
 * Whether its target depends on who leads a stream.
 *
 * @internal
 */
export function namesRole({ action, target }: FaultPlan): boolean {
  const isRole = (who: Target | null): boolean =>
    who?.kind === 'leader' || who?.kind === 'follower';
  if (!('links' in action)) return action.kind === 'stepDown' || isRole(target);
  const { links } = action;
  return links.kind === 'isolate' ? isRole(links.who) : !['sides', 'all'].includes(links.kind);
}

/** Replaces the names of servers in the target by those of their slots. Errors: usage. */
function withSlots(text: ServerFaultText, servers: number): ServerFaultText {
  const slotOf = (name: string, number: string): string => {
    if (slotsOf(servers).includes(`r${number}`)) return `r${number}`;
    throw usageError('inject', name, servers === 1 ? 'n1' : `one of n1 to n${servers}`);
  };
  const renamed = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(renamed);
    return typeof value === 'string' ? value.replaceAll(/\bn(\d+)\b/g, slotOf) : value;
  };
  const kinds = FAULT_KINDS.filter(
    (kind) => isMemberKind(kind) || factsOf(kind).strikes === 'links',
  );
  const targets = [...kinds, 'to' as const].map((key) => [key, renamed(text[key])] as const);
  return { ...text, ...Object.fromEntries(targets) };
}
