/** Puts a decided result into words. A failure to do so leaves the result as it is. */
import { decideOn, explain, type Evidence } from '../../base/decision.js';

/**
 * Returns what `describe` returns. If it throws, the evidence takes its place, in one line that
 * `frame` may wrap.
 */
export function explainInLine<Text extends string | null>(
  { evidence }: { readonly evidence: readonly Evidence[] },
  describe: () => Text,
  frame: (line: string) => string = (line) => line,
): Text | string {
  let described: Text | undefined;
  const fallback = explain(decideOn(evidence), () => {
    described = describe();
    return [];
  });
  if (described !== undefined) return described;
  return frame(fallback.join('; '));
}
