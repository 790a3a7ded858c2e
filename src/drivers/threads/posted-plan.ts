/**
 * The plan of an origin as it is posted to the origin's thread. Each gap travels as two numbers,
 * because there can be millions.
 */
import { packed, unpacked, type Packed } from '../../base/packed-gaps.js';
import type { OriginPlan, RebuiltOriginPlan } from '../../scenario/types.js';

export type PostedPlan = OriginPlan | Packed<RebuiltOriginPlan>;

export function packPlan(plan: OriginPlan): PostedPlan {
  return plan.kind === 'nats-gaps' ? (packed(plan) ?? plan) : plan;
}

export function unpackPlan(plan: PostedPlan): OriginPlan {
  return 'bounds' in plan ? unpacked(plan) : plan;
}
