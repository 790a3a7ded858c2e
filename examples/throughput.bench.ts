import { startCluster, type Cluster, type ClusterOptions } from 'lockstep';
import { bench, expect } from 'vitest';

/** Times only `work`. Each iteration gets a new cluster, which is checked afterwards. */
function benchCluster(
  name: string,
  options: ClusterOptions,
  work: (cluster: Cluster) => Promise<void>,
): void {
  let cluster: Cluster;
  const beforeEach = async (): Promise<void> => {
    cluster = await startCluster(options);
  };
  const afterEach = async (): Promise<void> => {
    const { summary } = await cluster.verify().finally(() => cluster.close());
    expect(summary.reasons).toEqual([]);
  };
  bench(name, async () => work(cluster), {
    iterations: 5,
    time: 0,
    warmupIterations: 1,
    warmupTime: 0,
    throws: true,
    // vitest has no hooks around an iteration, but its tinybench task has.
    setup: (task) => void Object.assign(task.opts, { beforeEach, afterEach }),
  });
}

const origin = { synthetic: { messages: 100_000, gaps: [{ after: 50_000, count: 25_000 }] } };

benchCluster('100,000 messages', { origin }, (cluster) => cluster.caughtUp());

benchCluster('the same with a step-down in mid-skip', { origin }, async (cluster) => {
  await cluster.when({ skipped: 10_000 }).stepDown('leader');
  await cluster.caughtUp();
});
