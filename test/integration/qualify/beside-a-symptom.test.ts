/** A slight symptom switches no other check off, or a comparison would miss a grave one behind it. */
import { expect, it, vi } from 'vitest';
import { LockstepError } from '../../../src/base/errors.js';
import type { Json } from '../../../src/base/json.js';
import type { Obstacle } from '../../../src/qualify/symptoms.js';
import { afterFaults, NOTHING, SHARED } from '../../support/after-faults.js';

function partsOf(found: readonly Obstacle[]): string[] {
  return found.flatMap(({ parts }) => parts);
}

/** @param states  of the consumer, by replica */
function withReplicas(...states: Json[]): Disposable {
  return vi.spyOn(SHARED.inventory, 'infosOf').mockImplementation((_, consumer) => {
    const infos = states.map((state, at) => [`n${at + 1}`, consumer ? state : {}] as const);
    return Promise.resolve(new Map(infos));
  });
}

it('a stream that has kept one message is still asked how many it keeps later', async () => {
  const { recovery, monitor } = await afterFaults({ subject_delete_marker_ttl: 5e9 });
  recovery.replicas.servers = ['n1', 'n2'];
  for (const kept of [1, 300]) {
    const counts = [0, kept].map(
      (messages, at) => [`n${at + 1}`, { last: 300, messages }] as const,
    );
    vi.spyOn(monitor, 'copiesOf').mockReturnValue(new Map(counts) as never);
    expect(await recovery.replicas.cleanUp(NOTHING, vi.fn())).toMatchObject([{ amount: kept }]);
  }
});

it.each(['delivered', 'ack_floor'])(
  'the replicas of a consumer that counts a message too many are compared by %s',
  async (field) => {
    const { stream, admin } = await afterFaults({});
    const consumer = stream.consumers[0]!;
    admin.consumerInfo = () => Promise.resolve({ num_pending: 1 });
    using _ = withReplicas({ config: consumer.settings.sent, [field]: { stream_seq: 7 } });
    Object.assign(stream.publisher, { mark: () => Promise.resolve(true) });
    expect(partsOf(await consumer.audit(NOTHING))).toContain('position');
  },
);

it('the settings of a consumer that has stalled are checked', async () => {
  const { stream, recovery } = await afterFaults({});
  using _ = withReplicas({ config: { ...stream.consumers[0]!.settings.sent, ack_wait: 9 } });
  Object.assign(stream.publisher, { mark: () => Promise.resolve(true) });
  expect(partsOf(await recovery.proofs(NOTHING))).toEqual(['ack_wait']);
});

it.each([
  [[false, false], undefined],
  [[true, true], undefined],
  [[false, true], 'outdated'],
])('the replicas of a consumer have an unanswered update: %j', async (haveIt, symptom) => {
  const { stream, admin } = await afterFaults({});
  const consumer = stream.consumers[0]!;
  const update = vi.spyOn(admin, 'createDurable');
  update.mockRejectedValue(new LockstepError('timeout', 'no answer'));
  await expect(consumer.change('drawn')).rejects.toThrow('no answer');
  const [, updated] = update.mock.lastCall!;
  using _ = withReplicas(
    ...haveIt.map((has) => ({ config: has ? updated : consumer.settings.sent })),
  );
  expect((await consumer.checks.inspect(new Map()))?.symptom).toBe(symptom);
});
