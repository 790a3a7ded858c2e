import { describe, expect, it, vi } from 'vitest';
import type { JetStreamAdmin } from '../../../src/nats/jetstream/admin.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { MixedLeaders } from '../../../src/qualify/mixed-leaders.js';
import type { TestedStream } from '../../../src/qualify/stream.js';
import { NEW_LEADER, OLD_LEADER } from '../../../src/qualify/untested.js';

/** The numbers of its servers, the leader's first. Empty: it gives no answer. */
type Group = string;

const BOTH = [NEW_LEADER, OLD_LEADER];
const { signal } = new AbortController();

/** A leader that steps down hands over to the next server of its group. */
function clusterOf(ofStream: Group, ofConsumer: Group) {
  const groups = { stream: ofStream, consumer: ofConsumer };
  const infoOf = (kind: keyof typeof groups) => (): Promise<object> => {
    const [leader, ...others] = Array.from(groups[kind], (digit) => `n${digit}`);
    if (leader === undefined) return Promise.reject(new Error('no answer'));
    return Promise.resolve({ cluster: { leader, replicas: others.map((name) => ({ name })) } });
  };
  const stepDownOf = (kind: keyof typeof groups) =>
    vi.fn(() => Promise.resolve((groups[kind] = groups[kind].slice(1) + groups[kind].charAt(0))));
  const admin = {
    streamInfo: infoOf('stream'),
    consumerInfo: infoOf('consumer'),
    stepDown: stepDownOf('stream'),
    stepDownConsumer: stepDownOf('consumer'),
  };
  const stream = {
    name: 'S',
    config: { num_replicas: ofStream.length === 1 ? 1 : 3 },
    consumers: [{ name: 'books' }],
    untested: [] as string[],
  };
  const disturbances = new Disturbances();
  const working = [stream as unknown as TestedStream];
  const leaders = new MixedLeaders([...working], admin as unknown as JetStreamAdmin, disturbances);
  const move = async (upgraded: string[], isLast: boolean, withinMs = 60_000): Promise<boolean> => {
    await leaders.look(upgraded);
    const moved = await leaders.move({ working, upgraded, isLast }, signal, {
      withinMs,
      everyMs: 1,
    });
    await leaders.look(upgraded);
    leaders.noteUnmet();
    return moved;
  };
  return { groups, admin, stream, working, disturbances, leaders, move };
}

describe('a pass', () => {
  // The servers are upgraded in the order of their numbers.
  it.each<[string[], string[]]>([
    [['123 132', '312 321'], []],
    [['123 132', '312 132'], [OLD_LEADER]],
    [['213 132', '312 312'], [NEW_LEADER]],
    [['312 312', '123 123'], BOTH],
    [[' 132'], BOTH],
    [['132 3', '312 3'], []],
    [['312 312', '312 312', '123 123'], [NEW_LEADER]],
    [['3 3'], []],
    [['132 132', '3 312'], [OLD_LEADER]],
  ])('names for a stream and a consumer with the groups %j: %j', async (waits, topics) => {
    const pairs = waits.map((each) => each.split(' ') as [Group, Group]);
    const { groups, stream, leaders } = clusterOf(...pairs[0]!);
    for (const [at, [ofStream, ofConsumer]] of pairs.entries()) {
      Object.assign(groups, { stream: ofStream, consumer: ofConsumer });
      await leaders.look(['n1', 'n2', 'n3'].slice(0, at + 1));
    }
    leaders.noteUnmet();
    expect([...new Set(stream.untested)]).toEqual(topics);
  });

  it('names it after a single upgrade', () => {
    const { stream, leaders } = clusterOf('312', '312');
    leaders.noteUnmet();
    expect([...new Set(stream.untested)]).toEqual(BOTH);
  });
});

describe('a leader', () => {
  it.each<[Group, string[], boolean, Group]>([
    ['321', ['n1'], false, '132'],
    ['132', ['n1'], false, '132'],
    ['123', ['n1', 'n2'], false, '312'],
    ['312', ['n1', 'n2'], true, '312'],
    ['345', ['n1', 'n2'], true, '345'],
    ['13', ['n1'], false, '31'],
    ['54321', ['n1'], false, '54321'],
    ['54321', ['n1'], true, '15432'],
    ['54321', ['n1', 'n2'], false, '21543'],
    ['12345', ['n1', 'n2', 'n3'], false, '12345'],
    ['12345', ['n1', 'n2', 'n3', 'n4'], false, '51234'],
  ])('of %s with %j upgraded, before the last upgrade: %s, makes %s', async (...row) => {
    const [before, upgraded, isLast, after] = row;
    const { groups, move, disturbances } = clusterOf(before, before);
    expect(await move(upgraded, isLast)).toBe(before !== after);
    expect(groups).toEqual({ stream: after, consumer: after });
    expect(disturbances.isUpset(0, Infinity)).toBe(before !== after);
  });

  it('stays while another fault lasts', async () => {
    const { stream, move, disturbances } = clusterOf('312', '123');
    disturbances.upset('freeze', 0, true);
    expect(await move(['n1', 'n2'], true)).toBe(false);
    expect(stream.untested).toContain(OLD_LEADER);
  });

  it('stays while its stream does not work', async () => {
    const { working, move } = clusterOf('312', '123');
    working.pop();
    expect(await move(['n1', 'n2'], true)).toBe(false);
  });

  it('that refuses to step down is named', async () => {
    const { stream, admin, move } = clusterOf('123', '312');
    admin.stepDown.mockRejectedValue(new Error('refused'));
    await move(['n1', 'n2'], true, 5);
    expect(stream.untested).toContain(OLD_LEADER);
  });
});
