import { expect, it, vi } from 'vitest';
import { Ledger } from '../../../../src/qualify/ledger.js';
import { AckPauses } from '../../../../src/qualify/workloads/ack-pauses.js';

it('a pause keeps the latest acknowledgement of a message, and sends it at its end', async () => {
  const [pauses, stop] = [new AckPauses(), new AbortController()];
  const message = new Ledger(0).add('a', 16, 0);
  const [before, first, second, isWanted] = [vi.fn(), vi.fn(), vi.fn(), vi.fn(() => true)];
  const running = pauses.repeat({ limit: 10, waitMs: 3_600_000, isWanted }, stop.signal);
  pauses.send(message, before);
  await vi.waitFor(() => expect(isWanted).toHaveBeenCalledOnce(), 30_000);
  for (const ack of [first, second]) pauses.send(message, ack);
  expect([pauses.has(message), second.mock.calls.length]).toEqual([true, 0]);
  stop.abort();
  await running;
  expect([before, first, second].map(({ mock }) => mock.calls.length)).toEqual([1, 0, 1]);
});
