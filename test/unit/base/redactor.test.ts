import { expect, it } from 'vitest';
import { Redactor } from '../../../src/base/redactor.js';

it.each([
  ['postgres://shop:word@db/shop', 'postgres://shop:[redacted]@db/shop'],
  ['redis://:w@rd@cache and a@b', 'redis://:[redacted]@cache and a@b'],
  ['http://host:80/a@b', 'http://host:80/a@b'],
  ['a key for tests, x', '[redacted], x'],
  ['password=p%2Fword or p/word', 'password=[redacted] or [redacted]'],
])('redactor: %s', (text, redacted) => {
  const redactor = new Redactor(['a key for tests', 'x']);
  redactor.addUrlsIn('amqp://user:p%2Fword@broker');
  expect(redactor.redact(text)).toBe(redacted);
});
