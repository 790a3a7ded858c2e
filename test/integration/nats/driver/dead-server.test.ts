/** A server that ends while a run goes on, and no fault of the run did it. */
import { rmSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NatsServer } from '../../../../src/nats/servers/server.js';
import { onServers, played, type Played } from '../../../support/nats/runs.js';

/** Sends a signal to a server as soon as something was mirrored. */
async function playedWith(name: string, signal: NodeJS.Signals): Promise<Played> {
  const servers: NatsServer[] = [];
  const start = NatsServer.start.bind(NatsServer);
  const started = vi.spyOn(NatsServer, 'start').mockImplementation(async (options) => {
    const server = await start(options);
    servers.push(server);
    return server;
  });
  onTestFinished(() => {
    started.mockRestore();
    // Kept, for whoever wants to know why.
    for (const { dir } of servers) rmSync(dir, { recursive: true, force: true });
  });
  return played({ origin: { synthetic: { messages: 600, rate: 200 } } }, ({ kind }) => {
    if (kind !== 'firstDelivery') return;
    process.kill(servers.find((server) => server.name === name)!.pid!, signal);
  });
}

onServers('a server that ends by itself', () => {
  it.each([
    ['SIGABRT', 'violated', 'ended with code 2; .*server\\.log: SIGABRT: abort'],
    ['SIGKILL', 'inconclusive', 'ended with SIGKILL; .*server\\.log: .'],
    ['SIGTERM', 'inconclusive', 'ended with code [01]; .*server\\.log: .*Server Exiting'],
  ] as const)('of a replica, by %s: %s, and the others are compared', async (signal, ...found) => {
    const { summary, reasons } = await playedWith('n2', signal);
    const [verdict, why] = found;
    expect([summary.verdict, reasons]).toEqual([
      verdict,
      [
        {
          verdict,
          text: expect.stringMatching(
            `^r2 crashed without an injected fault: nats-server n2 ${why}`,
          ) as string,
        },
      ],
    ]);
    expect(summary.replicas.map(({ id }) => id)).toEqual(['r1', 'r3']);
    expect(summary.messages).toMatchObject({ ok: 601, unknown: 0 });
  });

  it('of the origin: the run ends, and does not hold without a comparison', async () => {
    const { summary, reasons } = await playedWith('n4', 'SIGABRT');
    expect([summary.verdict, reasons[0]!.text]).toEqual([
      'violated',
      expect.stringMatching(
        '^origin crashed without an injected fault: nats-server n4 ended with code 2',
      ),
    ]);
    expect(summary.replicas).toEqual([]);
  });
});
