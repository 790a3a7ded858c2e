/** What the monitor remembers of the servers' reports. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { NatsServer } from '../../../src/nats/servers/server.js';
import { ClusterMonitor, POLL_MS } from '../../../src/testbed/monitor.js';

type States = Record<string, { first_seq: number; last_seq: number; messages: number }>;

function serverWith(name: string, states: States): NatsServer {
  const monitor = () => {
    const streams = Object.entries(states).map(([stream, state]) => ({ name: stream, state }));
    return Promise.resolve({ account_details: [{ stream_detail: streams }] });
  };
  return { name, isUp: true, isInTransition: false, monitor } as unknown as NatsServer;
}

it('remembers how far a stream came, and who held it', async () => {
  const states: States = { M: { first_seq: 1, last_seq: 70, messages: 70 } };
  const monitor = new ClusterMonitor([serverWith('n1', states)]);
  await monitor.refresh();
  states['M'] = { first_seq: 1, last_seq: 20, messages: 20 };
  await monitor.refresh();
  monitor.gone('n1');
  expect([monitor.furthest('M').last, monitor.holdersOf('M')]).toEqual([70, ['n1']]);
});

it('counts the time for which this thread is held up during a poll', async () => {
  const monitor = new ClusterMonitor([serverWith('n1', {})]);
  const over = new AbortController();
  onTestFinished(() => over.abort());
  const cell = new Int32Array(new SharedArrayBuffer(4));
  let polls = 0;
  void monitor.run(over.signal, () => polls++ === 0 && Atomics.wait(cell, 0, 0, POLL_MS + 300));
  await expect.poll(() => polls).toBeGreaterThan(1);
  expect(monitor.lateMs).toBeGreaterThan(250);
});

it('reports no poll that ends after the run', async () => {
  const over = new AbortController();
  const onPoll = vi.fn<() => void>();
  const running = new ClusterMonitor([serverWith('n1', {})]).run(over.signal, onPoll);
  over.abort();
  await running;
  expect(onPoll).not.toHaveBeenCalled();
});

it('counts an erased server only for the streams that it held', async () => {
  const state = { first_seq: 1, last_seq: 1, messages: 1 };
  const servers = [serverWith('n1', { A: state, B: state }), serverWith('n2', { B: state })];
  const monitor = new ClusterMonitor(servers);
  await monitor.refresh();
  monitor.erased('n2', 'file');
  expect([monitor.erasedAtOnce('A', 'file'), monitor.erasedAtOnce('B', 'file')]).toEqual([0, 1]);
  monitor.erased('n1', 'file');
  expect([monitor.erasedAtOnce('B', 'file'), monitor.erasedAtOnce('B', 'memory')]).toEqual([2, 0]);
});

it.each([
  [3, [], null],
  [3, [{ name: 'n2' }], 'n1'],
  [1, [], 'n1'],
])(
  'a copy of %i replicas lists the peers %j, and names its server: %s',
  async (count, replicas, leader) => {
    const stream = {
      name: 'S',
      config: { num_replicas: count },
      cluster: { leader: 'n1', replicas },
    };
    const page = { account_details: [{ stream_detail: [stream] }] };
    const own = Object.assign(serverWith('n1', {}), { monitor: () => Promise.resolve(page) });
    const monitor = new ClusterMonitor([own, serverWith('n2', {})]);
    await monitor.refresh();
    expect(monitor.leaderOf('S')).toBe(leader);
  },
);
