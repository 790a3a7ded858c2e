import { expect, it } from 'vitest';
import { checkRegister } from '../../../../src/kit/history/register.js';
import { Histories, recordHistory } from '../../../../src/kit/vitest/histories.js';

it("the error and the report of a history both use the test's clock", async () => {
  using histories = new Histories(Date.now() - 60_000);
  const history = recordHistory();
  await history.call('write', 'stock', 1, () => undefined);
  await history.call('read', 'stock', () => 0);
  const report = checkRegister(history, { initial: 0 });
  Histories.checked(history, report);
  const [write, read] = histories.events();
  expect(write!.body).toMatchObject({ excludesWrong: true, isWrong: false });
  expect(read!.atMs).toBeGreaterThanOrEqual(60_000);
  expect(report.lines.at(-1)).toContain(read!.atMs.toFixed(3));
});
