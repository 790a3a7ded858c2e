/** One seed of `npm run streams-generated`: drawn streams, half of them damaged from outside. */
import { expect, it } from 'vitest';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { onServers } from '../../../support/nats/runs.js';
import { isRight, runCluster } from '../../../tools/streams-generated/trial.js';

onServers('drawn streams', () => {
  it('every healthy one passes, and every damage that no limit explains is found', async () => {
    const trials = await runCluster(findServer(process.env)!, 1, 24);
    expect(trials.filter((trial) => !isRight(trial)).map(({ details }) => details)).toEqual([]);
    expect(trials.map(({ truth }) => truth)).toContain('damaged');
  });
});
