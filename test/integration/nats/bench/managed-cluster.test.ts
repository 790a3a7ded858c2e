/** The times that `lockstep bench --beside nats-server` takes on servers of its own. */
import { expect, it } from 'vitest';
import { timesOnServers } from '../../../../src/bench/servers.js';
import { onServers } from '../../../support/nats/runs.js';

const WORK = {
  replicas: 3,
  size: 128,
  messages: 1,
  rate: 10,
  gap: 100,
  skip: ['entries'],
} as const;

onServers('bench: servers of its own', () => {
  it.each(timesOnServers(WORK))('$name has a time for each figure', async (measurement) => {
    const { values, problem } = await measurement.take(1, new AbortController().signal);
    expect(problem).toBeNull();
    expect(values?.filter((time) => time! > 0)).toHaveLength(measurement.figures.length);
  });
});
