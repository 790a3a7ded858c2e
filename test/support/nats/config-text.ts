/** Randomly generated texts in the configuration format of nats-server, in all its styles. */
import * as fc from 'fast-check';

const SCALARS = [
  ...['0', '42', '007', '-1', '9223372036854775807', '1k', '64MB', '2Gi', '3tib', '-2kb', '1e'],
  ...['1.5', '-0.25', '10s', '1m30s', '1kx', '3secret', '127.0.0.1', '10.0.0.1:4222'],
  ...['true', 'FALSE', 'Yes', 'no', 'on', 'Off', '2020-02-03T04:05:06Z', '$2a$11$hash'],
  ...['word', 'orders.>', 'nats://a:b@127.0.0.1:1', 'a#b', 'a"b', 'a\\tb', 'var/é', '$FROM_ENV'],
  ...['""', '"a b"', '"$A"', '"# no"', '"\\"\\\\\\n\\x41"', '"two\nlines"', '"<&>\u2028😀"'],
  ...["'a\\b'", `'"'`, "'true'"],
];

/** Text in parentheses has to end its line. Like a bare absolute path, it cannot stand in a list. */
const LINES = 'a (\n text )\n)\nb: 1';

export const CONFIG_ENV = { FROM_ENV: '{ a: [1k , "x"], b: $MORE }', MORE: '8MB' };

const one = fc.constantFrom;
const key = one('a', 'b', 'B', 'a.b', '"a b"', "'c'", '"include"', 'é');
const blank = one('', ' ', '\t ');
const lineEnd = one('\n', '\n\n  ', ' # a } comment\n', ' // one " more\n', '\n# alone\n');

const { settings } = fc.letrec<{ value: string; setting: string; settings: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    { weight: 5, arbitrary: one(...SCALARS) },
    one('$v', '$w'),
    tie('settings').map((text) => `{${text}}`),
    fc
      .array(fc.tuple(tie('value'), fc.oneof(one(',', ' , '), lineEnd)), { maxLength: 3 })
      .map((values) => `[${values.flat().join('')}]`),
  ),
  setting: fc
    .tuple(blank, fc.oneof(key, one('v')), one(':', ': ', ' = ', '=', ' '), tie('value'))
    .map((parts) => parts.join('')),
  settings: fc
    .array(
      fc.tuple(
        fc.oneof({ weight: 9, arbitrary: tie('setting') }, one(LINES, 'a: /var/log')),
        fc.oneof(one(',', ';', ' ;'), lineEnd),
      ),
      { maxLength: 4 },
    )
    .map((all) => all.flat().join('')),
}));

/**
 * A text that a server accepts, and the file `more.conf` that it includes. A server ignores unknown
 * keys inside `resolver`, so any settings can stand there.
 */
export const configTexts = fc
  .record({ inner: settings, more: settings, isJson: fc.boolean(), end: lineEnd })
  .map(({ inner, more, isJson, end }) => {
    const variables = `v: 1${end}w: [a, {b: c}]${end}`;
    const text = `Resolver {${variables}${inner}\nInclude 'more.conf'${end}type: mem}${end}`;
    return { text: isJson ? `{\n${text}}\n` : text, more: `${variables}${more}\n` };
  });

/** The same with a few characters removed or added, so that most are not valid. */
export const damagedTexts = fc
  .tuple(
    configTexts,
    fc.array(fc.tuple(fc.nat(), fc.nat(2), one('', ...Array.from('{}[]"\'\\:=,;#/$()\n -.1k'))), {
      minLength: 1,
      maxLength: 3,
    }),
  )
  .map(([{ text, more }, edits]) => ({
    more,
    text: edits.reduce((rest, [position, removed, added]) => {
      const characters = Array.from(rest);
      return characters.toSpliced(position % characters.length, removed, added).join('');
    }, text),
  }));
