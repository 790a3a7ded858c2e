/** A client does to the streams what a broken server would. The verdict has to notice. */
import { connect, type StreamAPI } from 'nats';
import { expect, it } from 'vitest';
import { startCluster, type RunSummary } from '../../../../src/index.js';
import { onServers } from '../../../support/nats/runs.js';

/** The origin purges 1 to 10 once they are mirrored. Then the damage is done. */
async function summaryAfter(
  damage: (streams: StreamAPI) => Promise<unknown>,
  purges = true,
): Promise<RunSummary> {
  const origin = { synthetic: { messages: 40, rate: 20 } };
  await using cluster = await startCluster({ on: 'nats', replicas: 1, origin });
  if (purges) await cluster.inject({ originPurge: 11, when: { applied: 15 } });
  else await cluster.caughtUp();
  const client = await connect({ servers: cluster.url! });
  try {
    await damage((await client.jetstreamManager()).streams);
  } finally {
    await client.close();
  }
  return (await cluster.verify()).summary;
}

onServers('lost data on servers', () => {
  it.concurrent('a mirror that keeps what its origin purged passes', async () => {
    const summary = await summaryAfter(() => Promise.resolve());
    expect(summary).toMatchObject({ verdict: 'held', messages: { ok: 41 } });
  });

  it.concurrent('a mirror that forgets what its origin purged has lost it', async () => {
    const summary = await summaryAfter((streams) => streams.purge('MIRROR', { seq: 11 }));
    expect(summary).toMatchObject({ verdict: 'violated', messages: { ok: 31, lost: 10 } });
  });

  it.concurrent('a mirror that is recreated and fetches everything again was lost', async () => {
    const { verdict } = await summaryAfter(async (streams) => {
      const { config } = await streams.info('MIRROR');
      await streams.delete('MIRROR');
      await streams.add(config);
    }, false);
    expect(verdict).toBe('violated');
  });

  it.concurrent.each(['MIRROR', 'ORIGIN'])(
    'a vanished %s is a loss, and no stall',
    async (name) => {
      const { verdict, reasons } = await summaryAfter((streams) => streams.delete(name));
      expect(verdict).toBe('violated');
      expect(reasons.filter((reason) => ['stalled', 'harness'].includes(reason.verdict))).toEqual(
        [],
      );
    },
  );
});
