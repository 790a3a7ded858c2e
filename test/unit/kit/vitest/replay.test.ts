import { describe, expect, it } from 'vitest';
import { replayOf } from '../../../../src/kit/vitest/replay.js';

describe('a replay (command)', () => {
  it('selects its test with vitest 4 and 5', ({ task }) => {
    const pattern = new RegExp(/ -t '(.*)'$/.exec(replayOf(task, 'sim', 1))![1]!);
    const names = [task.suite!.name, task.name];
    const titles = [names.join(' '), names.join(' > '), task.name, `${names.join(' ')} too`];
    expect(titles.map((title) => pattern.test(title))).toEqual([true, true, false, false]);
  });

  it.for(['a\nb', 'a\u001b[2Jb', 'a\u202eb\u{e0041}', 'a\\\tb'])(
    'escapes the name %j',
    (name, { task }) => {
      const command = replayOf({ name, meta: {}, file: task.file } as never, 'sim', 1);
      expect(command).toMatch(/^[ -~]+$/);
      expect(name).toMatch(new RegExp(/ -t '(.*)'$/.exec(command)![1]!));
    },
  );
});
