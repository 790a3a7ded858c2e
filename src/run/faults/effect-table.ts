/**
 * What a driver's table of effects has to cover: every kind of fault that the catalog does not
 * reserve for another driver. A kind without an entry does not compile.
 */
import { factsOf, type Kinds } from '../../scenario/faults/catalog.js';
import type { DriverName, FaultKind } from '../../scenario/types.js';

export type KindOn<D extends DriverName> = {
  [K in FaultKind]: Kinds[K] extends { readonly only: Exclude<DriverName, D> } ? never : K;
}[FaultKind];

export const ONLY_ON = {
  sim: 'only the simulator supports it',
  nats: 'only real servers support it',
} as const;

/** Why this driver's table has no entry for a kind; null: it has one. */
export function whyReserved(kind: FaultKind, driver: DriverName): string | null {
  const { only } = factsOf(kind);
  return only === undefined || only === driver ? null : ONLY_ON[only];
}
