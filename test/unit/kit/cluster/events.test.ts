/** A cluster's events in their documented shape, and the matcher for the size of batches. */
import { describe, expect, it } from 'vitest';
import { startCluster, type ClusterOptions, type PlayResult } from '../../../../src/index.js';
import '../../../../src/kit/vitest/matchers.js';
import { bodyOf, encodeEvent } from '../../../../src/run/events.js';

const GAP = { synthetic: { messages: 20, gaps: [{ after: 10, count: 25_000 }] } };

async function resultOf(options: ClusterOptions): Promise<PlayResult> {
  await using cluster = await startCluster({ on: 'sim', ...options });
  return await cluster.verify();
}

describe('eventsOf', () => {
  it('returns the events of the given kinds, unwrapped and in order of time', async () => {
    await using cluster = await startCluster({ on: 'sim', origin: GAP });
    await cluster.when({ skipped: 10_000 }).stepDown('leader');
    await cluster.caughtUp();
    const skips = cluster.eventsOf('propose').filter(({ what }) => what === 'skips');
    expect(skips.map(({ count, refused }) => refused?.code ?? count)).toEqual([
      10_000,
      'transferring',
      10_000,
      5_000,
    ]);
    expect(cluster.eventsOf('rollback', 'fault')).toMatchObject([
      { schema: 1, kind: 'fault', fault: 'stepDown', state: 'installed', slot: skips[0]!.slot },
      { schema: 1, kind: 'rollback', to: { seq: 10 }, at: skips[1]!.at },
    ]);
  });

  it('without a kind returns every event that the file would have', async () => {
    await using cluster = await startCluster({ on: 'sim', origin: GAP });
    await cluster.caughtUp();
    const inFile = cluster.events.map((event) =>
      encodeEvent(event.atMs, bodyOf(event, new Map())!),
    );
    const lines = cluster.eventsOf().map(({ schema: _, at, ...body }) => encodeEvent(at, body));
    expect(lines.length).toBeGreaterThan(20);
    expect(lines.toSorted()).toEqual(inFile.toSorted());
  });

  it('refuses a misspelt kind', async () => {
    await using cluster = await startCluster({ on: 'sim', origin: GAP });
    // @ts-expect-error: a misspelt kind
    expect(() => cluster.eventsOf('porpose')).toThrow(/"porpose".*did you mean propose\?/);
  });
});

describe('toSkipInBatches', () => {
  it('passes at the limit, and fails below it', async () => {
    const result = await resultOf({ origin: GAP });
    expect(result).toSkipInBatches({ atMost: 10_000 });
    expect(() => expect(result).toSkipInBatches({ atMost: 9_999 })).toThrow(
      'the largest batch has 10,000 commands (limit 9,999)',
    );
    // @ts-expect-error: a misspelt key
    expect(() => expect(result).toSkipInBatches({ atMots: 1 })).toThrow('did you mean atMost?');
  });

  it('cannot decide without a batch, also with `not`', async () => {
    const result = await resultOf({ origin: { synthetic: { messages: 20 } } });
    const undecided = /cannot decide\n.*no batch of skips was accepted/;
    expect(() => expect(result).toSkipInBatches({ atMost: 1 })).toThrow(undecided);
    expect(() => expect(result).not.toSkipInBatches({ atMost: 1 })).toThrow(undecided);
  });
});
