import { describe, expect, it } from 'vitest';
import { framesOf } from '../../../../src/kit/cluster/pending-calls.js';
import { SearchError, type SearchReport } from '../../../../src/kit/service/search/report.js';

const report = { lines: ['failed', '  | no', '  at 5 ms: kill'] } as unknown as SearchReport;

describe('search: its error', () => {
  it('has the frames of its cause, and no line of the story counts as one', () => {
    const cause = new Error('no');
    const error = new SearchError(report, cause);
    expect(`Error: no\n${framesOf(error)}`).toBe(cause.stack);
    expect(error.cause).toBe(cause);
  });

  it('leaves a cause out of the printed form only if that adds nothing', () => {
    expect(new SearchError(report, new Error('no')).toJSON()).toMatchObject({ cause: false });
    for (const cause of [new Error('no\nand more'), new Error('no', { cause: 1 })])
      expect(new SearchError(report, cause).toJSON()).toMatchObject({ cause });
  });
});
