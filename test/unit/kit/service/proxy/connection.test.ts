import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ClientObserver, labelOf } from '../../../../../src/kit/service/proxy/client-observer.js';
import { Connection } from '../../../../../src/kit/service/proxy/connection.js';
import { SharedWork } from '../../../../../src/kit/service/proxy/shared-work.js';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import { repeatsOf } from '../../../../../src/kit/service/search/effects/connection.js';
import { getsIds } from '../../../../../src/kit/service/search/time-limits.js';

const USER = { user: 't1', pass: 'secret' };
const PUBLISH_ACK = '{"stream":"S","seq":4}';

function open(traffic = new Traffic(), delayMs = (): number => 0): Connection {
  return new Connection(new ClientObserver(traffic, 'worker'), USER, delayMs);
}

/** What reaches the server. */
function send(chunks: readonly string[], { there } = open()): Promise<string> {
  for (const chunk of chunks) there.write(chunk);
  return text(there.end());
}

const frame = (line: string, body: string): string => `${line} ${body.length}\r\n${body}\r\n`;

describe('a client that leaves its work to another', () => {
  const pull = (consumer: string): string =>
    frame(`PUB $JS.API.CONSUMER.MSG.NEXT.JOBS.${consumer} _INBOX.a`, '1');
  const SHARED = [pull('shared'), 'SUB ask workers 1\r\n', 'UNSUB 1\r\n'];
  const BROADCAST = 'SUB all 2\r\n';
  const OWN = [pull('own'), 'SUB add fronts 3\r\n', 'UNSUB 3\r\n'];
  const OTHER = [BROADCAST, 'SUB _INBOX.a 4\r\n', frame('PUB jobs.a', 'a'), 'PING\r\n'];

  function observerOf(sent: readonly string[]): ClientObserver {
    const observer = new ClientObserver(new Traffic(), 'worker');
    new Connection(observer, USER, () => 0).there.write(sent.join(''));
    return observer;
  }

  it.each([
    ['has worked', [...SHARED, BROADCAST], [...OWN, ...OTHER, ...SHARED]],
    ['has only started', [], [...OTHER, ...SHARED, ...OWN]],
  ])('asks for that work last, if the other %s', async (_, ofOther, expected) => {
    const observer = observerOf([]);
    const end = observer.leave(new SharedWork([observerOf(ofOther)]));
    const connection = new Connection(observer, USER, () => 0);
    observer.onOpen(connection);
    for (const each of [...SHARED, ...OWN, ...OTHER]) connection.there.write(each);
    end();
    expect(await send([], connection)).toBe(expected.join(''));
  });

  it.each([
    [[...SHARED, BROADCAST], true],
    [[...SHARED, ...OTHER.slice(1), 'SUB $SRV.PING.shop.a 5\r\n'], false],
    [[...SHARED, ...OWN], true],
  ])('may be needed for requests after %j: %s', (sent, is) => {
    const work = new SharedWork([observerOf([...SHARED, BROADCAST])]);
    expect(observerOf(sent).listensBeside(work)).toBe(is);
  });
});

describe('a client connection', () => {
  it.each([
    ['UNSUB 1 1', true],
    ['UNSUB 1', false],
  ])('can get a response on an inbox after %s: %s', (line, does) => {
    const connection = open();
    connection.there.write(`SUB _INBOX.a 1\r\n${line}\r\n`);
    expect(connection.respond('_INBOX.a', null)).toBe(does);
  });

  it.each([
    ['a wider subscription', 'SUB shop.> 1\r\nSUB shop.replies.* 2\r\n', ['2']],
    [
      'one that is used up',
      'SUB shop.replies.a 1\r\nUNSUB 1 1\r\nSUB shop.replies.a 2\r\nUNSUB 2 1\r\n',
      ['1', '2'],
    ],
  ])('gets a response on its inbox beside %s', async (_, sent, sids) => {
    const connection = open();
    connection.there.write(sent);
    connection.respond('shop.replies.a', '{}');
    const frames = sids.map((sid) => frame(`MSG shop.replies.a ${sid}`, '{}'));
    expect(await text(connection.back.end())).toBe(frames.join(''));
  });

  it.each([true, false])('gets one lame-duck notice; ahead of its server: %s', async (isAhead) => {
    const [info, notice] = ['INFO {"port":1}\r\nPONG\r\n', 'INFO {"ldm":true,"port":1}\r\n'];
    const connection = open();
    connection.back.write(info);
    if (isAhead) connection.giveNotice();
    connection.back.write(`PING\r\n${notice}`);
    const rest = isAhead ? `${notice}PING\r\n` : `PING\r\n${notice}`;
    expect(await text(connection.back.end())).toBe(info + rest);
  });

  it('gets no lame-duck notice during the handshake, or inside TLS', () => {
    const connection = open();
    connection.back.write('INFO {"tls_required":true}\r\n');
    expect(connection.giveNotice()).toBe(false);
    connection.there.write(Buffer.from([0x16, 3, 1]));
    expect(connection.giveNotice()).toBe(false);
  });

  it('shares work through a queue group, unless that is idle and it has other work', () => {
    const [one, other] = ['a', 'b'].map((name) => {
      const observer = new ClientObserver(new Traffic(), name);
      const connection = new Connection(observer, USER, () => 0);
      connection.there.write(`SUB ping all 1\r\nSUB ${name} 2\r\n`);
      return { observer, connection };
    });
    const shares = (isSame = false): boolean =>
      one!.observer.sharesWorkWith(other!.observer, isSame);
    expect(shares()).toBe(true);
    one!.connection.back.write(frame('MSG a 2', 'job'));
    expect([shares(), shares(true)]).toEqual([false, true]);
    other!.connection.back.write(frame('MSG ping 1', 'job'));
    expect(shares()).toBe(true);
  });

  it('gets the credentials of the test if it has none, and nothing else changes', async () => {
    const rest = `PING\r\n${frame('PUB a', 'CONNECT {"a":"b"}')}`;
    const sent = `CONNECT {"jwt":null,"user":""}\r\n${rest}`;
    const expected = `CONNECT {"jwt":null,"user":"t1","pass":"secret"}\r\n${rest}`;
    expect(await send([sent])).toBe(expected);
    expect(await send(Array.from(sent))).toBe(expected);
  });

  it.each([
    'CONNECT {"user":"me","pass":"mine"}\r\n',
    'CONNECT {"auth_token":"x"}\r\n',
    'CONNECT {"jwt":"x","sig":"y"}\r\n',
    'CONNECT {"verbose":\r\n',
    '\x16\x03\x01CONNECT {}\r\n',
  ])('passes unchanged: %j', async (sent) => {
    expect(await send([sent])).toBe(sent);
  });

  it('keeps the order of delayed bytes, also when the delay ends in between', async () => {
    const delays = [20, 5];
    const connection = open(new Traffic(), () => delays.shift() ?? 0);
    expect(await send(Array.from('PING\r\n'), connection)).toBe('PING\r\n');
  });

  it('remembers the status after which a client has stopped pulling', () => {
    using _ = { [Symbol.dispose]: () => vi.useRealTimers() };
    vi.useFakeTimers({ toFake: ['Date'] });
    const observer = new ClientObserver(new Traffic(), 'worker');
    const { there, back } = new Connection(observer, USER, () => 0);
    const pull = frame('PUB $JS.API.CONSUMER.MSG.NEXT.S.c _INBOX.a', '1');
    there.write(`SUB _INBOX.a 1\r\n${pull}`);
    back.write('HMSG _INBOX.a 1 16 16\r\nNATS/1.0 503\r\n\r\n\r\n');
    expect(observer.process.lastPulls).toEqual([]);
    vi.setSystemTime(Date.now() + 60_000);
    expect(observer.process.lastPulls).toMatchObject([{ consumer: 'S.c', status: '503' }]);
    there.write(pull);
    expect(observer.process.lastPulls).toEqual([]);
  });

  it('lets no message pass after a kill, not even one of the same chunk', async () => {
    const traffic = new Traffic();
    const connection = open(traffic);
    traffic.intercept = () => {
      connection.close();
      return true;
    };
    const acks = [1, 2].map((seq) => frame(`PUB $JS.ACK.S.c.1.${seq}.${seq}.0.0`, '+ACK'));
    expect(await send([acks.join('')], connection)).toBe(acks[0]);
    expect(traffic.steps.map(({ isLost }) => isLost)).toEqual([false, true]);
    expect(traffic.stream('S').consumer('c').acked.ranges()).toEqual([{ first: 1, last: 1 }]);
  });

  it.each([
    ['a stream confirms it', false, ['tea']],
    ['a service passes on the confirmation of another message', true, []],
  ])('records a publish as stored only if it is: %s', (_, isRelayed, stored) => {
    const traffic = new Traffic();
    const client = open(traffic);
    client.there.write(frame('PUB orders _INBOX.1', 'tea'));
    if (isRelayed) open(traffic).there.write(frame('PUB _INBOX.1', PUBLISH_ACK));
    client.back.write(frame('MSG _INBOX.1 1', PUBLISH_ACK));
    expect(traffic.stream('S').messages.map((message) => message.text)).toEqual(stored);
  });
});

it.each([
  ['Nats-Msg-Id', true],
  ['Other', false],
])('a stream gets ids through a mapped subject with the header %s: %s', (name, does) => {
  const traffic = new Traffic();
  const client = open(traffic);
  const headers = `NATS/1.0\r\n${name}: a\r\n\r\n`;
  client.there.write(frame(`HPUB mapped _INBOX.1 ${headers.length}`, headers));
  client.back.write(frame('MSG _INBOX.1 1', PUBLISH_ACK));
  expect(getsIds('S', ['orders'], traffic)).toBe(does);
});

it('a reply counts for the service that sends it, whoever has received the request', () => {
  const traffic = new Traffic();
  open(traffic).back.write(frame('MSG ask 1 _INBOX.1', ''));
  new Connection(new ClientObserver(traffic, 'back'), USER, () => 0).there.write(
    frame('PUB _INBOX.1', 'ok'),
  );
  expect(traffic.steps.at(-1)).toMatchObject({ service: 'back', kind: 'reply', subject: 'ask' });
});

it('a repeated read is no activity', () => {
  const traffic = new Traffic();
  const { there } = open(traffic);
  const read = (): unknown => {
    there.write(frame('PUB $JS.API.DIRECT.GET.KV_b.$KV.b.paused _INBOX.1', ''));
    return traffic.lastActivity;
  };
  const [before, first, second] = [traffic.lastActivity, read(), read()];
  expect([first === before, second === first]).toEqual([false, true]);
});

it('a client reads a watch before its first delivery', () => {
  const observer = new ClientObserver(new Traffic(), 'worker');
  const connection = new Connection(observer, USER, () => 0);
  observer.onOpen(connection);
  const info = { stream_name: 'KV_b', name: 'W', config: { deliver_subject: '_INBOX.w' } };
  connection.there.write(
    `SUB _INBOX.w 2\r\n${frame('PUB $JS.API.CONSUMER.CREATE.KV_b _INBOX.1', '')}`,
  );
  connection.back.write(frame('MSG _INBOX.1 1', JSON.stringify(info)));
  expect(observer.consuming).toEqual([{ stream: 'KV_b', consumer: 'W' }]);
});

it('a reply ends its handler, though another service listens to the same request', () => {
  const traffic = new Traffic();
  const [own] = ['ask.a', 'ask.>'].map((subject) => {
    const connection = new Connection(new ClientObserver(traffic, subject), USER, () => 0);
    connection.there.write(`SUB ${subject} 1\r\n`);
    connection.back.write(frame('MSG ask.a 1 _INBOX.1', ''));
    return connection;
  });
  own!.there.write(frame('PUB _INBOX.1', ''));
  expect(traffic.steps.at(-1)).toMatchObject({
    kind: 'reply',
    subscription: 'ask.a',
    handling: {},
  });
});

it('two consumers that share an inbox count as two', () => {
  const observer = new ClientObserver(new Traffic(), 'worker');
  const { there } = new Connection(observer, USER, () => 0);
  there.write('SUB _INBOX.* 1\r\n');
  for (const name of ['a', 'b', 'a'])
    there.write(frame(`PUB $JS.API.CONSUMER.MSG.NEXT.IN.${name} _INBOX.${name}`, ''));
  expect(observer.consumerCount).toBe(2);
});

describe('a retry is expected', () => {
  function connect(observer: ClientObserver): Connection {
    const connection = new Connection(observer, USER, () => 0);
    observer.onOpen(connection);
    return connection;
  }

  it('after a reconnect, until the process publishes or is replaced', () => {
    const observer = new ClientObserver(new Traffic(), 'worker');
    connect(observer).close();
    expect(observer.process.mayRetryUnseen).toBe(false);
    const second = connect(observer);
    expect(observer.process.mayRetryUnseen).toBe(true);
    second.there.write(frame('PUB a', ''));
    second.close();
    observer.onRestart();
    connect(observer);
    expect(observer.process.mayRetryUnseen).toBe(false);
  });

  it.each([
    ['it only sends a core message', '', 'PUB a', true],
    ['it only renews a lease', '', 'PUB $KV.leases.leader', true],
    ['it sends a heartbeat, and a publish has no response', 'PUB out _INBOX.1', 'PUB a', true],
  ])('after a reconnect, if %s', (_, before, after, isExpected) => {
    const observer = new ClientObserver(new Traffic(), 'worker');
    const first = connect(observer);
    if (before !== '') first.there.write(frame(before, ''));
    first.close();
    connect(observer).there.write(frame(after, ''));
    expect(observer.process.mayRetryUnseen).toBe(isExpected);
  });

  it('after a reconnect, until each interrupted handler has ended', () => {
    const ack = '$JS.ACK.IN.c.1.1.1.0.0';
    const observer = new ClientObserver(new Traffic(), 'worker');
    const first = connect(observer);
    first.back.write(frame(`MSG in 1 ${ack}`, ''));
    first.close();
    const { there } = connect(observer);
    there.write(frame('PUB of.another.handler', ''));
    expect(observer.process.mayRetryUnseen).toBe(true);
    there.write(frame(`PUB ${ack}`, '+ACK'));
    expect(observer.process.mayRetryUnseen).toBe(false);
  });

  it.each([
    ['a retry ends the wait', ['', 'one'], null],
    ['a message with the same body as one before does not', ['one', 'one'], expect.any(String)],
  ])('after a lost message: %s', (_, [before = '', body = ''], awaited) => {
    const observer = new ClientObserver(new Traffic(), 'worker');
    const { there, back } = connect(observer);
    for (const [at, text] of [before, body, body].entries()) {
      there.write(frame(`PUB a _INBOX.${at}`, text));
      if (at !== 1) back.write(frame(`MSG _INBOX.${at} 1`, PUBLISH_ACK));
    }
    expect(observer.process.awaited).toEqual(awaited);
  });

  it.each([
    ['orders.2', expect.any(String)],
    ['flags.get', null],
  ])('after "no responders" only if a stream takes such subjects: %s', (subject, awaited) => {
    const observer = new ClientObserver(new Traffic(), 'worker');
    const { there, back } = connect(observer);
    there.write(frame('PUB orders.1 _INBOX.1', '') + frame(`PUB ${subject} _INBOX.2`, ''));
    back.write(
      `${frame('MSG _INBOX.1 1', PUBLISH_ACK)}HMSG _INBOX.2 1 16 16\r\nNATS/1.0 503\r\n\r\n\r\n`,
    );
    expect(observer.process.awaited).toEqual(awaited);
  });

  it('for long if it would store a duplicate', () => {
    const traffic = new Traffic();
    traffic.intercept = ({ kind }) => kind !== 'publishAck';
    const observer = new ClientObserver(traffic, 'worker');
    const { there, back } = connect(observer);
    there.write(frame('PUB a _INBOX.1', ''));
    back.write(frame('MSG _INBOX.1 1', PUBLISH_ACK));
    const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 10_000);
    onTestFinished(() => clock.mockRestore());
    expect(observer.process.awaited).toContain(' on a');
  });
});

it('a delivery to a process that has ended is lost, though its connection looks open', () => {
  const traffic = new Traffic();
  const observer = new ClientObserver(traffic, 'worker');
  const connection = new Connection(observer, USER, () => 0);
  observer.process.isEnded = true;
  connection.back.write('MSG jobs.a 1 $JS.ACK.JOBS.worker.1.1.1.1700000000000000000.0 1\r\na\r\n');
  expect(traffic.steps).toMatchObject([{ kind: 'delivery', isLost: true }]);
  expect(traffic.stream('JOBS').consumer('worker').delivered.count).toBe(0);
});

it('a reply that asks a stream for a confirmation is a publish too', () => {
  const traffic = new Traffic();
  const { back, there } = open(traffic);
  back.write(frame('MSG jobs 1 results.a', ''));
  there.write(frame('PUB results.a _INBOX.1', 'done'));
  expect(traffic.steps.map(({ kind }) => kind)).toEqual(['request', 'publish', 'reply']);
});

it('a confirmation on an inbox of two messages does not prove the body of either', () => {
  const traffic = new Traffic();
  const { back, there } = open(traffic);
  there.write(frame('PUB a _INBOX.1', 'tea') + frame('PUB a _INBOX.1', 'milk'));
  back.write(frame('MSG _INBOX.1 1', PUBLISH_ACK));
  back.write(frame('MSG a 2 $JS.ACK.S.c.1.4.1.0.0', 'tea'));
  const { messages, reused } = traffic.stream('S');
  expect([messages.map((each) => each.text), reused.ranges()]).toEqual([['tea'], []]);
});

it("a publish with a client's reply subject can be refused", () => {
  const observer = new ClientObserver(new Traffic(), 'worker');
  const { back, there } = new Connection(observer, USER, () => 0);
  observer.refuse({ fits: () => true, untilMs: Infinity });
  back.write(frame('MSG ask 1 _INBOX.1', ''));
  there.write(frame('PUB orders _INBOX.1', 'tea'));
  expect(observer.refused).toBe(1);
});

it.each([
  ['key', 4, 2],
  ['key', 5, 1],
  ['other', 4, 1],
])(
  'after a refused write of revision 4, one to %s with %i makes %i refusals',
  (key, seq, count) => {
    const observer = new ClientObserver(new Traffic(), 'worker');
    const { there } = new Connection(observer, USER, () => 0);
    const write = (subject: string, revision: number, body: string): void => {
      const head = `NATS/1.0\r\nNats-Expected-Last-Subject-Sequence: ${revision}\r\n\r\n`;
      there.write(frame(`HPUB ${subject} _INBOX.1 ${head.length}`, `${head}${body}`));
    };
    const label = labelOf({ subject: 'key', payload: Buffer.from('at 1') });
    observer.refuse({ fits: repeatsOf(label), untilMs: Infinity });
    there.write('SUB _INBOX.* 7\r\n');
    write('key', 4, 'at 1');
    write(key, seq, 'at 2');
    expect(observer.refused).toBe(count);
  },
);

it.each([
  [{ body: '{}' }, 'MSG _INBOX.1 7 2\r\n{}\r\n'],
  [{}, ''],
])('a client that listens on another connection meets the refusal %j', (refusal, response) => {
  const observer = new ClientObserver(new Traffic(), 'worker');
  const [sender, listener] = [1, 2].map(() => new Connection(observer, USER, () => 0));
  observer.onOpen(listener!);
  listener!.there.write('SUB _INBOX.* 7\r\n');
  observer.refuse({ fits: () => true, untilMs: Infinity, ...refusal });
  sender!.there.write(frame('PUB orders _INBOX.1', 'tea'));
  expect([observer.refused, String(listener!.back.read() ?? '')]).toEqual([1, response]);
});

it('a publish is either refused or passed on, whenever the refusal ends', async () => {
  let nowMs = 0;
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => nowMs++);
  onTestFinished(() => clock.mockRestore());
  const fates = new Set<string>();
  for (let afterMs = 0; afterMs < 20; afterMs++) {
    const observer = new ClientObserver(new Traffic(), 'worker');
    const connection = new Connection(observer, USER, () => 0);
    connection.back.write(frame('MSG ask 1 _INBOX.1', ''));
    observer.refuse({ fits: () => true, untilMs: nowMs + afterMs });
    const passed = await send([frame('PUB orders _INBOX.1', 'tea')], connection);
    fates.add(`${observer.refused} refused, ${Number(passed !== '')} passed`);
  }
  expect([...fates]).toEqual(['0 refused, 1 passed', '1 refused, 0 passed']);
});

it('a lost ack that asks for a confirmation is awaited until that very ack passes', () => {
  const traffic = new Traffic();
  const observer = new ClientObserver(traffic, 'worker');
  const { there } = new Connection(observer, USER, () => 0);
  const isAwaitedAfter = ([line, passes]: [string, boolean]): boolean => {
    traffic.intercept = () => passes;
    there.write(frame(`PUB $JS.ACK.S.c.${line}`, '+ACK'));
    return observer.process.awaited !== null;
  };
  const acks: [string, boolean][] = [
    ['1.3.1.0.0', false],
    ['1.4.2.0.0 _INBOX.1', false],
    ['2.4.3.0.0 _INBOX.2', true],
    ['1.4.2.0.0 _INBOX.3', true],
  ];
  expect(acks.map(isAwaitedAfter)).toEqual([false, true, true, false]);
});
