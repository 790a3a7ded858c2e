/** One seed of `npm run streams-generated`: drawn streams, half of them damaged from outside. */
import { expect, it } from 'vitest';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { onServers } from '../../../support/nats/runs.js';
import { isRight, runCluster } from '../../../tools/streams-generated/trial.js';

/** One server that is killed. No `max_age` is so short that a slow machine finds a stream empty. */
const SEED = 181;
const TARGETS = 16;

onServers('drawn streams', () => {
  it('every healthy one passes, and every damage that no limit explains is found', async () => {
    const trials = await runCluster(findServer(process.env)!, SEED, TARGETS);
    expect(trials.filter((trial) => !isRight(trial)).map(({ details }) => details)).toEqual([]);
    expect(trials.map(({ truth }) => truth)).toContain('damaged');
  });
});
