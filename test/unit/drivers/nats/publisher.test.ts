/** How an origin on servers is filled, against a connection that is played by hand. */
import type { Msg, NatsConnection, SubscriptionOptions } from 'nats';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';
import { Publisher, type PublisherOptions } from '../../../../src/drivers/nats/publisher.js';
import { OriginContent } from '../../../../src/drivers/origin/content.js';
import { madeOrigin } from '../../../../src/scenario/origins/origins.js';
import { planScenario } from '../../../../src/scenario/parse.js';

const NAMED = { version: 1, name: 'a test' };
const hasher = await loadHasher();

/** Takes what is published and answers when it is told to. */
class Connection {
  /** Where acknowledgements go, in the order of what was published; '' asks for none. */
  readonly replies: string[] = [];
  #hear: SubscriptionOptions['callback'];

  subscribe(_subject: string, { callback }: SubscriptionOptions): object {
    this.#hear = callback;
    return { unsubscribe: () => (this.#hear = undefined) };
  }

  publish(_subject: string, _payload: Uint8Array, { reply = '' }: { reply?: string } = {}): void {
    this.replies.push(reply);
  }

  isClosed(): boolean {
    return false;
  }

  acknowledge(at: number): void {
    const message = { subject: this.replies[at], json: () => ({ seq: at + 1 }) };
    this.#hear?.(null, message as unknown as Msg);
  }
}

interface Filling {
  readonly publisher: Publisher;
  readonly connection: Connection;
  readonly notes: string[];
  readonly calls: string[];
  /** Milliseconds of the publisher's clock. */
  nowMs: number;
}

function filling(
  gaps: readonly { readonly after: number; readonly count: number }[] = [],
  lastOf: PublisherOptions['lastOf'] = () => Promise.resolve(0),
  bytesPerSecond: number | null = null,
  onBegin: (atMs: number) => void = () => undefined,
): Filling {
  const connection = new Connection();
  const origin = { synthetic: { messages: 20, gaps } };
  const plan = madeOrigin(
    'nats',
    planScenario({ ...NAMED, origin }, '', () => ''),
  );
  const allocate = (size: number): Uint8Array => new Uint8Array(size);
  const content = new OriginContent(plan, { seed: 1, hasher, allocate });
  const stage: { nowMs: number; notes: string[]; calls: string[] } = {
    nowMs: 0,
    notes: [],
    calls: [],
  };
  const publisher = new Publisher({
    connection: connection as unknown as NatsConnection,
    content,
    lastOf,
    rate: null,
    prefix: '',
    filler: 'filler',
    inboxPrefix: null,
    bytesPerSecond,
    onBegin,
    now: () => stage.nowMs,
    note: (text) => void stage.notes.push(text),
    purgeFillers: () => {
      stage.calls.push('purge');
      return Promise.resolve();
    },
  });
  return Object.assign(stage, { publisher, connection });
}

/** So that whoever could go on has gone on. */
async function turns(): Promise<void> {
  await vi.advanceTimersByTimeAsync(500);
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('a publisher keeps to a rate of bytes, small messages too', async () => {
  const stage = filling([], undefined, 10_000);
  const run = stage.publisher.run();
  await turns();
  expect(stage.connection.replies).toHaveLength(1);
  for (; stage.nowMs < 1_600; stage.nowMs += 200) await turns();
  expect(stage.connection.replies.length).toBeGreaterThan(4);
  expect(stage.connection.replies.length).toBeLessThan(16);
  stage.publisher.stop();
  stage.nowMs += 2_001;
  await turns();
  await run;
});

it('the rate of a publisher begins once the stream has answered', async () => {
  const onBegin = vi.fn();
  const stage = filling([], undefined, 10_000, onBegin);
  const run = stage.publisher.run();
  stage.nowMs = 30;
  await turns();
  expect(onBegin.mock.calls).toEqual([[30]]);
  stage.publisher.stop();
  stage.connection.acknowledge(0);
  await turns();
  await run;
});

describe('a publisher that is stopped', () => {
  it('ends once all sent messages are stored', async () => {
    const { publisher, connection } = filling();
    let isOver = false;
    const run = publisher.run().then(() => (isOver = true));
    await turns();
    const sent = connection.replies.length;
    publisher.stop();
    for (let at = 0; at < sent; at++) {
      await turns();
      expect(isOver).toBe(false);
      connection.acknowledge(at);
    }
    await turns();
    await run;
    expect([publisher.acknowledged, connection.replies.length]).toEqual([sent, sent]);
  });

  it('gives up on messages that stay unacknowledged', async () => {
    const stage = filling();
    const run = stage.publisher.run();
    await turns();
    stage.publisher.stop();
    stage.nowMs = 2_001;
    await turns();
    await run;
    expect(stage.publisher.acknowledged).toBe(0);
  });

  it('reports no loss while the position of the stream is unknown', async () => {
    let asked = 0;
    const stage = filling([], () =>
      asked++ === 0 ? Promise.resolve(0) : Promise.reject(new Error('no answer')),
    );
    const run = stage.publisher.run();
    await turns();
    stage.connection.acknowledge(0);
    stage.nowMs = 2_001;
    await turns();
    stage.publisher.stop();
    await turns();
    await run;
    expect([stage.publisher.acknowledged, stage.notes]).toEqual([1, []]);
  });

  it('in the middle of a gap: fillers are deleted, because they are not messages', async () => {
    const { publisher, connection, calls } = filling([{ after: 0, count: 1_000_000 }]);
    const run = publisher.run();
    await turns();
    publisher.stop();
    await turns();
    expect(calls).toEqual([]);
    connection.replies.forEach((reply, at) => {
      if (reply !== '') connection.acknowledge(at);
    });
    await turns();
    await run;
    expect(calls).toEqual(['purge']);
  });
});
