import { expect, it, vi } from 'vitest';
import { JetStreamAdmin } from '../../../src/nats/jetstream/admin.js';
import { Entrances } from '../../../src/qualify/entrances.js';
import type { Testbed } from '../../../src/testbed/testbed.js';

const OWN = undefined;

it.each([
  [{}, [OWN]],
  [{ absent: ['n2'] }, [OWN, 'n1', 'n3']],
  [{ isMixed: true }, [OWN, 'n1', 'n2', 'n3']],
  [{ isMixed: true, absent: ['n2'] }, [OWN, 'n1', 'n3']],
  [{ partitions: new Set(['cut']) }, ['n1', 'n2', 'n3']],
])('with %o, the load goes through %j', async (situation, servers) => {
  using _open = vi.spyOn(JetStreamAdmin, 'open').mockResolvedValue({} as never);
  const entrances = new Entrances({
    partitions: new Set(),
    absent: [],
    isMixed: false,
    ...situation,
  });
  const bed = { servers: { servers: ['n1', 'n2', 'n3'].map((name) => ({ name })) } };
  await entrances.open(bed as unknown as Testbed, new AbortController().signal);
  expect(entrances.ofLoad.map(({ server }) => server)).toEqual(servers);
});
