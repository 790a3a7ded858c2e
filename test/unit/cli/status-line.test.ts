import { describe, expect, it } from 'vitest';
import { hasColor, statusStream } from '../../../src/cli/output-flags.js';
import { howFar, leftOf, StatusLine } from '../../../src/cli/status-line.js';

/** Rows of a terminal that wraps, on which a cursor moves as the status line asks. */
class Screen {
  readonly isTTY = true;
  rows = [''];
  #row = 0;
  columns: number;

  constructor(columns: number) {
    this.columns = columns;
  }

  readonly write = (text: string): boolean => {
    for (const [part] of text.matchAll(/\u001b\[(\d*)[AJK]|\r|\n|[^\u001b\r\n]/gu)) {
      if (part === '\r') continue;
      if (part === '\n') this.rows[++this.#row] = '';
      else if (part.endsWith('A') && part.length > 1) this.#row -= Number.parseInt(part.slice(2));
      else if (part === '\u001b[J') this.rows = [...this.rows.slice(0, this.#row), ''];
      else if (part === '\u001b[K') this.rows[this.#row] = '';
      else {
        const row = this.rows[this.#row]!;
        if (row.length < this.columns) this.rows[this.#row] = row + part;
        else this.rows[++this.#row] = part;
      }
    }
    return true;
  };

  /** What was written wraps again, as terminals do it. */
  resize(columns: number): void {
    this.columns = columns;
    this.rows = this.rows.flatMap((row) => {
      return row === '' ? [''] : row.match(new RegExp(`.{1,${columns}}`, 'gu'))!;
    });
    this.#row = this.rows.length - 1;
  }
}

const PARTS = ['37 %', 'about 2 min 10 s left', '12,345 of 100,000 seeds', '0 failed'];

describe('cli: the status line', () => {
  it.each([
    [80, '37 %, about 2 min 10 s left, 12,345 of 100,000 seeds, 0 failed'],
    [40, '37 %, about 2 min 10 s left'],
    [10, '37 %'],
    [4, '37 '],
    [0, '37 %, about 2 min 10 s left, 12,345 of 100,000 seeds, 0 failed'],
  ])('%d columns: one row, however often it is drawn', (columns, text) => {
    const screen = new Screen(columns === 0 ? 80 : columns);
    const line = new StatusLine({ isTTY: true, columns, write: screen.write });
    for (let times = 0; times < 3; times++) line.draw(PARTS);
    expect(screen.rows).toEqual([text]);
    line[Symbol.dispose]();
    expect(screen.rows).toEqual(['']);
  });

  it('a terminal that gets narrower keeps nothing of the old line', () => {
    const screen = new Screen(80);
    const line = new StatusLine(screen);
    line.keep('seed 7 failed');
    line.draw(PARTS);
    screen.resize(25);
    expect(screen.rows).toHaveLength(4);
    line.draw(PARTS);
    expect(screen.rows).toEqual(['seed 7 failed', '37 %']);
  });

  it('percent and time left', () => {
    expect(howFar(0.379, leftOf(0.25, 10_000))).toEqual(['37 %', 'about 30 s left']);
    expect(howFar(1.2, leftOf(1.2, 10_000))).toEqual(['99 %', 'about 1 s left']);
    expect(howFar(0, leftOf(0, 10_000))).toEqual(['0 %']);
  });
});

describe('cli: --color and --quiet', () => {
  const terminal = { isTTY: true };
  it.each([
    ['a terminal', {}, terminal, true],
    ['a file', {}, {}, false],
    ['NO_COLOR', { NO_COLOR: '1' }, terminal, false],
    ['an empty NO_COLOR, which is none', { NO_COLOR: '' }, terminal, true],
    ['FORCE_COLOR', { FORCE_COLOR: '1' }, {}, true],
    ['FORCE_COLOR before NO_COLOR', { FORCE_COLOR: '1', NO_COLOR: '1' }, {}, true],
    ['FORCE_COLOR=0', { FORCE_COLOR: '0' }, terminal, false],
    ['an empty FORCE_COLOR', { FORCE_COLOR: '' }, {}, false],
    ['a terminal without colours', { TERM: 'dumb' }, terminal, false],
  ])('%s', (_, environment, stream, expected) => {
    expect(hasColor({ color: 'auto' }, stream, environment)).toBe(expected);
    expect(hasColor({ color: 'always' }, stream, environment)).toBe(true);
    expect(hasColor({ color: 'never' }, stream, environment)).toBe(false);
  });

  it('quiet: no progress is printed', () => {
    expect(statusStream({ quiet: true }).isTTY).toBe(false);
    expect(statusStream({})).toBe(process.stderr);
  });
});
