import { describe, expect, it } from 'vitest';
import { replayOf } from '../../../../src/kit/vitest/replay.js';

describe('a replay (command)', () => {
  it('selects its test with vitest 4 and 5', ({ task }) => {
    const pattern = new RegExp(/ -t '(.*)'$/.exec(replayOf(task, 'sim', 1))![1]!);
    const names = [task.suite!.name, task.name];
    const titles = [names.join(' '), names.join(' > '), task.name, `${names.join(' ')} too`];
    expect(titles.map((title) => pattern.test(title))).toEqual([true, true, false, false]);
  });
});
