/** What servers say of their own copies, as notes. */
import { describe, expect, it } from 'vitest';
import type { ServerAnswer, SystemAccount } from '../../../src/nats/system-account.js';
import { ServerCopies } from '../../../src/verify/server-copies.js';
import { serverNotes } from '../../../src/verify/server-notes.js';
import { facts, messages } from '../../support/verify/streams.js';

const CREATED = '2026-01-01T00:00:00Z';
const origin = facts(messages(1, 2, 3));
const mirror = facts(messages(1, 2, 3), { name: 'M' });

function stream(name: string, held: number, more: object = {}): object {
  const state = { messages: held, bytes: 9, first_seq: 1, last_seq: 3 };
  return { name, created: CREATED, state, ...more };
}

type Accounts = Readonly<Record<string, readonly object[]>>;

/** Servers with the streams of each account; answers come in pages, as theirs do. */
function system(servers: Readonly<Record<string, Accounts>>): {
  readonly copies: ServerCopies;
  readonly asked: string[];
} {
  const asked: string[] = [];
  const account: Partial<SystemAccount> = {
    askEveryServer: (page, options): Promise<ServerAnswer[]> => {
      const { account: one, offset = 0, limit = 1_024 } = options as Record<string, never>;
      asked.push(`${page} ${one ?? `${offset}+${limit}`}`);
      const answers = Object.entries(servers).map(([server, accounts]) => {
        const all = Object.entries(accounts).map(([name, stream_detail]) => {
          return { name, stream_detail };
        });
        const some = one === undefined ? all.slice(offset, offset + limit) : all;
        const wanted = some.filter(({ name }) => one === undefined || name === one);
        return { server, answer: { account_details: wanted } };
      });
      return Promise.resolve(answers);
    },
  };
  return { copies: new ServerCopies(account as SystemAccount), asked };
}

function read(...upTo: readonly number[]): object {
  const consumers = upTo.map((seq) => ({ name: 'JS_MIRROR_x', delivered: { stream_seq: seq } }));
  return { direct_consumer_detail: [{ name: 'JS_SOURCE_y' }, ...consumers] };
}

describe('reports of servers', () => {
  it.each<[string, Readonly<Record<string, readonly object[]>>, string[]]>([
    [
      'all alike',
      { n1: [stream('S', 3, read(3)), stream('M', 3)], n2: [stream('M', 3)] },
      [
        'S by its servers: 1 to 3, 3 messages on n1',
        'M by its servers: 1 to 3, 3 messages on n1 and n2',
        'S was delivered to 1 mirror up to 3',
      ],
    ],
    [
      'copies that differ, two mirrors',
      { n1: [stream('S', 3, read(3, 2)), stream('M', 3)], n2: [stream('M', 2)] },
      [
        'S by its servers: 1 to 3, 3 messages on n1',
        'M by its servers: 1 to 3, 3 messages on n1; 1 to 3, 2 messages on n2: they differed at ' +
          'that moment, --replicas compares them',
        'S was delivered to 2 mirrors up to 2 and 3',
      ],
    ],
    [
      'no mirror is listed: some servers list none, or under other names',
      { n1: [stream('S', 3)] },
      ['S by its servers: 1 to 3, 3 messages on n1', 'M: no server that answers holds it'],
    ],
  ])('%s', async (_title, servers, lines) => {
    const { copies, asked } = system(
      Object.fromEntries(Object.entries(servers).map(([name, A]) => [name, { A, B: [] }])),
    );
    const ofOrigin = await copies.of(origin, 'A');
    expect(serverNotes({ origin, mirror }, ofOrigin, await copies.of(mirror, 'A'))).toEqual(lines);
    expect(asked).toEqual(['JSZ A', 'JSZ A']);
  });

  it('an unnamed account after a thousand others: found by the creation time of the stream', async () => {
    const others = Object.fromEntries(
      Array.from({ length: 1_100 }, (_, at) => [
        `a${at}`,
        [stream('S', 9, { created: '2026-02-02T00:00:00Z' })],
      ]),
    );
    const n1 = { ...others, last: [stream('S', 3)] };
    // Where it was restored, another server gives it another time.
    const n2 = { last: [stream('S', 2, { created: '2026-01-01T00:00:01Z' })] };
    const { copies, asked } = system({ n1, n2 });
    const found = await copies.of(origin, null);
    expect(found.map(({ server, state }) => [server, state.messages])).toEqual([
      ['n1', 3],
      ['n2', 2],
    ]);
    expect(asked).toEqual(['JSZ 0+1024', 'JSZ 1024+1024', 'JSZ last']);
    expect(await copies.of(mirror, null)).toEqual([]);
  });
});
