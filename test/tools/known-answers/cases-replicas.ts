/** Cases of replicas that hold different things while every report looks healthy. */
import { flipBit } from '../../support/verify/cluster.js';
import { payloadOf } from './session.js';
import type { Known, KnownCase } from './types.js';

/** Whose payload is damaged, of 100. */
const FLIPPED = 50;

/** Every count is as before; reading on that replica passes the message over. */
const UNSEEN: Known = {
  state: '{1,100,100,0}',
  said: { result: 'different', found: [`missing ${FLIPPED}..${FLIPPED}`] },
};

const flippedBit: KnownCase = {
  id: 'flipped bit',
  title: "one bit of a payload turned in one replica's file, and that server restarted",
  note: '2.9.10 sees the damage when it starts; how much of what follows it drops varies',
  stream: 'BIT',
  replicas: true,
  disturbs: true,
  known: {
    '2.9': { state: null, said: { result: 'different' } },
    '2.14': UNSEEN,
    '2.15': UNSEEN,
  },
  async play({ cluster, session, series, rest }) {
    await session.create('BIT', { num_replicas: 3 });
    await session.fill('BIT.a', 100);
    await rest('BIT', '{1,100,100,0}');
    const leader = await session.leaderOf('BIT');
    const damaged = cluster.servers.find(({ name }) => name !== leader)!;
    // One that is killed takes its messages from the log once more.
    await damaged.stop();
    flipBit(damaged, 'BIT', payloadOf(FLIPPED));
    await damaged.restart();
    await cluster.ready();
    await rest('BIT', '{1,100,100,0}', series === '2.9' ? 5_000 : undefined);
  },
};

export const REPLICA_CASES: readonly KnownCase[] = [flippedBit];
