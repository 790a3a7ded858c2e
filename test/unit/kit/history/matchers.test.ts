import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import '../../../../src/kit/vitest/history-matchers.js';
import { recordHistory } from '../../../../src/kit/history/recorder.js';
import { history } from '../../../support/histories.js';

describe('history: matchers', () => {
  it('a service whose cache is stale after a write', async () => {
    const recorded = recordHistory();
    const rows = new Map<string, number>();
    const cache = new Map<string, number>();
    const write = async (value: number): Promise<void> => {
      await recorded.call('write', 'a', value, () => rows.set('a', value));
    };
    const read = async (from: ReadonlyMap<string, number>): Promise<void> => {
      await recorded.call('read', 'a', () => from.get('a'));
    };
    await write(1);
    cache.set('a', 1);
    await write(2);
    await read(rows);
    expect(recorded).toBeLinearizable();
    await read(cache);
    expect(recorded).not.toBeLinearizable();
    expect(() => expect(recorded).toBeLinearizable()).toThrow(
      /^toBeLinearizable: failed\nkey "a": this read returned 1, possible: 2\n/,
    );
  });

  it('fails with the text in the manual', () => {
    const stale = history(
      [
        [0, 1, 'write', 1],
        [2, 3, 'read', undefined, 1],
        [4, 5, 'write', 2],
        [6, 7, 'read', undefined, 1],
      ],
      'stock',
    );
    const manual = readFileSync('docs/history.md', 'utf8');
    const [shown] = /^toBeLinearizable: failed\n(.+\n)+/m.exec(manual)!;
    expect(() => expect(stale).toBeLinearizable()).toThrow(shown.replace('```', '').trimEnd());
  });

  it('unknown fails with `not`, too', () => {
    expect(() => expect([]).toBeLinearizable()).toThrow('toBeLinearizable: cannot decide');
    expect(() => expect([]).not.toBeLinearizable()).toThrow('no successful reads');
    expect(() => expect(7).toBeLinearizable()).toThrow('7 is not a history');
    const options = { inital: 1 } as object;
    expect(() => expect([]).toBeLinearizable(options)).toThrow('did you mean initial?');
  });
});
