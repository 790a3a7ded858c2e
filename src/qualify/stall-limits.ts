/** How long a stream may go without progress. */

/** For mirrors and streams with sources, and for the other streams. */
export interface StallLimits {
  readonly copies: number;
  readonly others: number;
}

export function stallLimitOf(
  { origin }: { readonly origin: unknown },
  limits: StallLimits,
): number {
  return origin === null ? limits.others : limits.copies;
}
