import { setImmediate } from 'node:timers/promises';
import { Events } from 'nats';
import { expect, it, vi } from 'vitest';
import { JetStreamAdmin } from '../../../src/nats/jetstream/admin.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { Entrances } from '../../../src/qualify/entrances.js';
import type { Testbed } from '../../../src/testbed/testbed.js';

const OWN = undefined;

/** @param broken  a server for each break of its connection */
async function opened(situation: object, broken: readonly string[] = []): Promise<Entrances> {
  using _open = vi.spyOn(JetStreamAdmin, 'open').mockImplementation(({ servers: [url] }) => {
    const events = broken
      .filter((server) => server === url)
      .flatMap(() => [{ type: Events.Disconnect }, { type: Events.Reconnect }]);
    return Promise.resolve({ connection: { status: () => events } } as never);
  });
  const entrances = new Entrances(situation as Disturbances);
  const bed = { servers: { servers: ['n1', 'n2', 'n3'].map((name) => ({ name, url: name })) } };
  await entrances.open(bed as unknown as Testbed, new AbortController().signal);
  await setImmediate();
  return entrances;
}

it.each([
  [{}, [OWN]],
  [{ absent: ['n2'] }, [OWN, 'n1', 'n3']],
  [{ isMixed: true }, [OWN, 'n1', 'n2', 'n3']],
  [{ isMixed: true, absent: ['n2'] }, [OWN, 'n1', 'n3']],
  [{ partitions: new Set(['cut']) }, ['n1', 'n2', 'n3']],
])('with %o, the load goes through %j', async (situation, servers) => {
  const entrances = await opened({
    partitions: new Set(),
    absent: [],
    isMixed: false,
    ...situation,
  });
  expect(entrances.ofLoad.map(({ server }) => server)).toEqual(servers);
});

it.each([
  [[], [], false, false],
  [['n1'], [], false, true],
  [['n1'], ['n1'], false, false],
  [['n1'], ['n2'], false, true],
  [['n1', 'n1'], ['n1'], false, true],
  [['n1'], [], true, false],
])(
  'breaks at %j after exits of %j, in a freeze: %s, are unexplained: %s',
  async (broken, ended, isFrozen, isUnexplained) => {
    const disturbances = new Disturbances();
    for (const server of ended) disturbances.exit(server, Date.now());
    if (isFrozen) disturbances.hold('freeze', 0);
    expect((await opened(disturbances, broken)).hadUnexplainedBreak).toBe(isUnexplained);
  },
);

it('an exit in an earlier freeze explains no break after the restart', async () => {
  const disturbances = new Disturbances();
  disturbances.hold('freeze', 0);
  disturbances.exit('n1', 1);
  disturbances.restart('n1', 2);
  disturbances.release('freeze', 3);
  expect((await opened(disturbances, ['n1'])).hadUnexplainedBreak).toBe(true);
});

it.each([
  [-60_000, true],
  [0, false],
])(
  "a break of the worker's connection, with a fault at %i ms, is unexplained: %s",
  async (ms, is) => {
    const disturbances = new Disturbances();
    disturbances.upset('kill', Date.now() + ms, false);
    const entrances = await opened(disturbances);
    entrances.follow({ status: () => [{ type: Events.Disconnect }] } as never);
    await setImmediate();
    expect(entrances.hadUnexplainedBreak).toBe(is);
  },
);
