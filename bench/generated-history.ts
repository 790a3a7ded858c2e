/** A history of reads, writes and compare-and-sets on one key that is linearizable by construction. */
import { createPrng } from '../src/base/prng.js';
import type { Operation } from '../src/kit/history/operation.js';

export interface Workload {
  readonly operations: number;
  readonly clients: number;
  /** Of these, half take effect. */
  readonly percentUnanswered: number;
}

export function generateHistory(
  seed: number,
  { operations, clients, percentUnanswered }: Workload,
): Operation[] {
  const prng = createPrng(seed);
  const fraction = (): number => prng.between('fraction', 1, 1e6) / 1e6;
  const freeAt = new Array<number>(clients).fill(0);
  const calls = Array.from({ length: operations }, () => {
    freeAt.sort((one, other) => one - other);
    const invoked = freeAt[0]! + 0.2 * fraction();
    const returned = (freeAt[0] = invoked + 0.2 - Math.log(fraction()));
    return { invoked, returned, effectAt: invoked + fraction() * (returned - invoked) };
  }).sort((one, other) => one.effectAt - other.effectAt);
  const values = [{ since: -1, value: null as number | null }];
  const history = calls.map(({ invoked, returned, effectAt }, next): Operation => {
    const current = values.at(-1)!.value;
    const expected = values.findLast(({ since }) => since < invoked)!.value;
    const kind = prng.pick('kind', ['read', 'read', 'write', 'cas'] as const);
    const isAnswered = !prng.chance('unanswered', percentUnanswered, 100);
    const writes = kind === 'write' || (kind === 'cas' && expected === current);
    if (writes && (isAnswered || prng.chance('effect', 1, 2)))
      values.push({ since: effectAt, value: next });
    const call = {
      kind,
      key: 'k',
      invoked,
      value: { read: undefined, write: next, cas: [expected, next] }[kind],
    };
    return isAnswered ? { ...call, returned, answer: kind === 'read' ? current : writes } : call;
  });
  const end = freeAt.reduce((one, other) => Math.max(one, other)) + 1;
  return [
    ...history,
    { kind: 'read', key: 'k', invoked: end, returned: end, answer: values.at(-1)!.value },
  ];
}
