import assert from 'node:assert/strict';
import { startCluster } from 'lockstep';

const cluster = await startCluster({
  replicas: 3,
  origin: { synthetic: { messages: 2_000, gaps: [{ after: 1_000, count: 25_000 }] } },
});
try {
  await cluster.when({ skipped: 10_000 }).stepDown('leader');
  const { summary } = await cluster.verify();
  assert.equal(summary.verdict, 'held');

  const batches = cluster.eventsOf('propose').filter(({ what }) => what === 'skips');
  for (const { slot, first, last, refused } of batches) {
    console.log(slot, first, last, refused === null ? 'accepted' : `refused: ${refused.code}`);
  }
  // The maximum of no batches is -Infinity, so this cannot pass on an empty list.
  assert.equal(Math.max(...batches.map(({ count }) => count)), 10_000);
} finally {
  await cluster.close();
}
