import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { wordingsOf } from '../../../../../src/kit/service/outside/wording.js';

const of = (text: string): string[] => wordingsOf(Buffer.from(text, 'latin1'));

it('ids and numbers do not change the wording of a request, and a word does', () => {
  const id = fc.oneof(
    fc.uuid(),
    fc.nat().map(String),
    fc.nat().map((number) => `order${number}`),
  );
  const post = (path: string, each: string): string[] =>
    of(
      `POST /${path}/${each} HTTP/1.1\r\nContent-Length: ${each.length}\r\n\r\n{"orderId":"${each}"}`,
    );
  fc.assert(
    fc.property(id, id, (one, other) => {
      expect(post('debit', one)).toEqual(post('debit', other));
      expect(post('debit', one)).not.toEqual(post('credit', one));
    }),
    { seed: 1 },
  );
});

it('names in its body leave the leading words alone', () => {
  const [one, other] = ['Alice', 'Bob'].map((name) =>
    of(`POST /debit HTTP/1.1\r\nHost: bank\r\n\r\n${name}`),
  );
  expect(one!.map((each) => other!.includes(each))).toEqual([true, false]);
});

it('a record of TLS has none', () => {
  expect(of('\x17\x03\x03\x00\x04word')).toEqual([]);
});
