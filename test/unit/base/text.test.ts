import { describe, expect, it } from 'vitest';
import { inOneLine } from '../../../src/base/one-line.js';
import { jsonLine, printable } from '../../../src/base/text.js';

/** What terminals and CI systems obey, the latter anywhere in a line. */
const COMMANDS = [
  '##vso[task.setvariable variable=a]b',
  '##[error]x',
  '###[group]x',
  '##teamcity[message]',
  '\u001b]0;title\u0007',
  'a\n::error::b',
  '\u009b31m',
];
const OBEYED = /[\p{Cc}]|##\w*\[/u;

describe('text of users', () => {
  it.each(COMMANDS)('%j is printed as text', (text) => {
    expect(printable(`a ${text}`)).not.toMatch(OBEYED);
    expect(inOneLine(`a ${text}`)).not.toMatch(OBEYED);
  });

  it('two hashes that begin no command stay', () => {
    expect(printable('## title [1] ##')).toBe('## title [1] ##');
  });

  it('a line of JSON holds no command, and the same value', () => {
    for (const text of [...COMMANDS, '#####[x]', 'tag \u{e0041}']) {
      const line = jsonLine({ text });
      expect(line.trimEnd()).not.toMatch(OBEYED);
      expect(JSON.parse(line)).toEqual({ text });
    }
  });
});
