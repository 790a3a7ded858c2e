import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseAddress } from '../../../../../src/kit/service/outside/address.js';

it.each([
  [
    'postgresql://u:p@db/shop?sslmode=require',
    'db',
    5432,
    'postgres',
    'postgresql://u:p@127.0.0.1:7/shop?sslmode=require',
  ],
  [
    'postgresql+asyncpg://u:p@ss@localhost:5433/a',
    'localhost',
    5433,
    'postgres',
    'postgresql+asyncpg://u:p@ss@localhost:7/a',
  ],
  ['jdbc:sqlserver://db;user=a', 'db', 1433, 'sqlserver', 'jdbc:sqlserver://127.0.0.1:7;user=a'],
  ['REDISS://:p@[::1]', '::1', 6379, 'redis', 'REDISS://:p@127.0.0.1:7'],
  ['cache:11211', 'cache', 11_211, 'dependency', '127.0.0.1:7'],
])('a dependency at %s', (text, host, port, kind, through) => {
  const address = parseAddress(text);
  expect({ ...address, through: address.through(7) }).toEqual({ host, port, kind, through });
});

it.each([
  undefined,
  'host=db password=hunter22',
  'postgres:///shop?host=/run&password=hunter22',
  'mongodb+srv://u:hunter22@cluster',
  'mongodb://u:hunter22@a:1,b:2/shop',
  'constructor://u:hunter22@db',
  'redis://:hunter22@db:70000',
])('the refusal of %s says what to write, and not the password', (text) => {
  expect(() => parseAddress(text)).toThrow(/^dependency: (?!.*hunter22).*write one host/);
});

it('only the host and the port of a URL change', () => {
  const part = fc.string({ minLength: 1 }).map(encodeURIComponent);
  const port = fc.integer({ min: 1, max: 65_535 });
  const property = fc.property(
    part,
    part,
    fc.domain(),
    port,
    part,
    (user, password, host, own, path) => {
      const at = (where: string): string => `amqp://${user}:${password}@${where}/${path}?a=b@c:1`;
      const address = parseAddress(at(`${host}:${own}`));
      expect([address.host, address.port, address.through(7)]).toEqual([
        host,
        own,
        at('127.0.0.1:7'),
      ]);
    },
  );
  fc.assert(property, { seed: 1 });
});
