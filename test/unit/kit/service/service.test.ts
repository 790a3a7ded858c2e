import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { Redactor } from '../../../../src/base/redactor.js';
import { FaultLog } from '../../../../src/kit/service/fault-log.js';
import { HealTimers } from '../../../../src/kit/service/healings.js';
import { logTail } from '../../../../src/kit/service/service-log.js';
import { loseAtRandom } from '../../../../src/kit/service/proxy/packet-loss.js';
import { nameOf } from '../../../../src/kit/service/launch.js';
import { untilRouted } from '../../../../src/testbed/routes.js';
import { checkService } from '../../../../src/kit/service/service-options.js';
import { until } from '../../../../src/testbed/until.js';

describe('service: names', () => {
  it.each([
    ['node dist/projector.js --fast', 'projector'],
    [['tsx', 'src/my-cache.ts'], 'my-cache'],
    ['./bin/worker 3', 'worker'],
    ['/usr/bin/env', 'env'],
    ['', 'service'],
  ])('%j', (command, name) => {
    expect(nameOf(command)).toBe(name);
  });
});

describe('service: options', () => {
  it.each([
    [{ name: '../x' }, 'service: name: "../x" is not a name'],
    [{ cwd: '/nowhere' }, 'service: cwd: "/nowhere" is not an existing folder'],
    [{ ready: 5 }, 'service: ready: 5 is not a text of the log, or a function'],
    [{ redy: 'x' }, 'did you mean ready?'],
  ])('%j', (options, text) => {
    expect(() => checkService(options as never)).toThrow(text);
    checkService({ name: 'My shop 2', cwd: '.', ready: /open/, env: {}, within: '1s' });
  });
});

describe('service: waits', () => {
  it('returns the value once it is there, else fails with the last state', async () => {
    let looks = 0;
    const look = (): Promise<{ value: string } | { seen: string }> =>
      Promise.resolve(++looks < 3 ? { seen: 'nothing' } : { value: 'it' });
    expect(await until('x', {}, look)).toBe('it');
    const never = (): Promise<{ seen: string }> => Promise.resolve({ seen: '3 of 4' });
    await expect(until('x to end', { within: '1ms' }, never)).rejects.toMatchObject({
      code: 'timeout',
      message: 'waited 1ms for x to end; last seen: 3 of 4',
    });
    await expect(until('x', { whithin: '1ms' } as object, never)).rejects.toThrow(
      'did you mean within?',
    );
  });
});

describe('service: faults', () => {
  it('end after their time, when they are healed, or with the test: once', async () => {
    const healings = new HealTimers();
    const healed: string[] = [];
    const heal = (name: string) => (): void => void healed.push(name);
    const [own, timed, last] = [heal('own'), heal('timed'), heal('last')];
    healings.add('cut', {}, own);
    healings.add('cut', { for: '1ms' }, timed);
    healings.add('cut', { for: '1h' }, last);
    await healings.heal(own);
    while (healed.length < 2) await sleep(1);
    expect(await healings.all()).toEqual([]);
    expect(healed).toEqual(['own', 'timed', 'last']);
    healings.add('kill', {}, () => Promise.reject(new Error('it does not start')));
    expect(await healings.all()).toEqual(['it does not start']);
  });

  it('are placed by the acknowledgements of a consumer, else by the time of messages', () => {
    const log = new FaultLog();
    const now = Date.now();
    log.add({ fault: 'kill', on: 'n1' }, undefined, now + 1_200);
    log.add({ fault: 'kill', on: 'shop' }, new Map([['ORDERS', 2]]), now + 60_000);
    const messages = [1, 2, 3, 4].map((seq) => ({ seq, atMs: now + seq * 400 }));
    expect(log.marks('ORDERS', messages).map(({ seq }) => seq)).toEqual([3, 2]);
    expect(log.marks('OTHER', messages).map(({ seq }) => seq)).toEqual([3, 4]);
    expect(log.lines()[0]).toMatch(/^the kill of n1 at 1\.\d+ s$/);
  });

  it('are events with the lifetimes of processes; an unhealed fault ends now', () => {
    const log = new FaultLog();
    log.process({ slot: 'n1', what: 'server', state: 'ready' });
    log.add({ fault: 'cut', on: 'n1' });
    log.add({ fault: 'freeze', on: 'n1' });
    log.add({ fault: 'kill', on: 'n1' });
    log.healed('freeze', 'n1');
    const events = log.events().map(({ body }) => [body.kind, 'state' in body && body.state]);
    expect(events.filter(([kind]) => kind === 'process')).toEqual([['process', 'ready']]);
    const states = events.map(([, state]) => state);
    expect(states.filter((state) => state === 'installed')).toHaveLength(3);
    expect(states.filter((state) => state === 'healed')).toHaveLength(2);
  });
});

describe('service: loss', () => {
  /** What happens to the connection, until the loss ends after so many breaks. */
  async function lossOf(breaks: number, everyMs: number): Promise<string[]> {
    const seen: string[] = [];
    const step = (name: string, end: string) => () => {
      seen.push(name);
      return () => void seen.push(end);
    };
    const proxies = { hold: step('silent', 'open'), reject: step('broken', 'accepts') };
    await new Promise<void>((resolve) => {
      const heal = loseAtRandom(proxies, { everyMs, seed: 1 }, (nth) => {
        if (nth < breaks) return;
        heal();
        resolve();
      });
    });
    return seen;
  }

  it('each time the connection is silent, breaks, and is accepted again', async () => {
    const once = ['silent', 'broken', 'accepts', 'open'];
    expect(await lossOf(2, 2)).toEqual([...once, ...once]);
  });
});

describe('service: the end of its log', () => {
  it.each([
    ['', 'it logged nothing'],
    ['a\n\nb  \n', 'its log ends with:\n  | a\n  | b'],
    ['\x1b[32mas hunter\x1b[39m22', 'its log ends with: as [redacted]'],
    ['only\n', 'its log ends with: only'],
    ['::error::a\n\tb\rc', 'its log ends with:\n  | ::error::a\n  |   b\\u{d}c'],
    [
      'x.js:1\nthrow it;\n^\n\nError: no shelf\n    at x.js:1:7\n    at run\n\nNode.js v20.20.2\n',
      'its log ends with:\n  | x.js:1\n  | throw it;\n  | ^\n  | Error: no shelf',
    ],
  ])('%j', (log, text) => {
    expect(logTail(log, new Redactor(['hunter22']))).toBe(text);
  });

  it('of many lines the last ten are kept', () => {
    const lines = Array.from({ length: 50 }, (_, at) => `line ${at}`);
    expect(logTail(lines.join('\n'), new Redactor()).split('\n  | ').slice(1)).toEqual(
      lines.slice(-10),
    );
  });

  it('a long line is cut at its beginning', () => {
    const text = logTail(`${'a'.repeat(1_000)} no shelf`, new Redactor());
    expect(text).toMatch(/^its log ends with: …a+ no shelf$/);
    expect(text.length).toBeLessThan(450);
  });
});

describe('service: servers', () => {
  /** Servers that answer with these numbers of connections, one row a look. */
  const servers = (rows: readonly (readonly [string, string])[]) =>
    ['n1', 'n2'].map((name, at) => {
      let looks = 0;
      const next = (): string => rows[Math.min(looks++, rows.length - 1)]![at]!;
      const monitor = <T>(): Promise<T> =>
        Promise.resolve({ routes: Array.from(next(), (id) => ({ remote_id: id })) } as T);
      return { name, monitor };
    });

  it('are ready once each has all connections to the others', async () => {
    await untilRouted(
      servers([
        ['', ''],
        ['b', ''],
        ['bb', 'a'],
        ['bb', 'aa'],
      ]),
    );
    await expect(untilRouted(servers([['b', '']]), 1)).rejects.toThrow(
      'n2 is connected to 0 of 1 servers',
    );
    await untilRouted(servers([['bb', 'a']]), 1);
  });

  it('are not ready while a connection is so new that it may be closed as a duplicate', async () => {
    const route = { remote_id: 'a', start: new Date(Date.now() + 60_000).toISOString() };
    const monitor = <T>(): Promise<T> => Promise.resolve({ routes: [route] } as T);
    const both = ['n1', 'n2'].map((name) => ({ name, monitor }));
    await expect(untilRouted(both, 1)).rejects.toThrow('n1 is connected to 0 of 1 servers');
  });
});
