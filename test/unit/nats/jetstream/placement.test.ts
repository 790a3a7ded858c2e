/** Servers that have just met: a stream is asked for again until it finds its place. */
import { expect, it, vi } from 'vitest';
import { LockstepError } from '../../../../src/base/errors.js';
import { placed, untilPlaceable } from '../../../../src/nats/jetstream/placement.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';

function refusal(apiError: number, status: number): LockstepError {
  return new LockstepError('originRefused', 'refused', { apiError, status });
}

/** Refuses the first times, one by one, and counts. */
function refusing(...refusals: readonly LockstepError[]): () => Promise<void> {
  let asked = 0;
  return () => {
    const refused = refusals[asked++];
    return refused === undefined ? Promise.resolve() : Promise.reject(refused);
  };
}

it.each([
  ['no suitable peers', refusal(10_005, 400)],
  ['a leader that is away', refusal(10_008, 503)],
  ['no answer', new LockstepError('timeout', 'no answer')],
])('%s: asked again', async (title, refused) => {
  await expect(placed(refusing(refused, refused)), title).resolves.toBeUndefined();
});

it('a permanent refusal fails at once, with the error of the server', async () => {
  const inUse = refusal(10_058, 400);
  await expect(placed(refusing(inUse))).rejects.toBe(inUse);
});

it('if our own servers are unreachable, that is not a usage error', async () => {
  let nowMs = 0;
  using _clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 10_000));
  const nobody = resolveSettings({ servers: ['nats://127.0.0.1:1'], noContext: true }, {});
  await expect(untilPlaceable(nobody, 3)).rejects.toMatchObject({
    code: 'harness',
    message: expect.stringMatching(/^no stream of 3 replicas can be created: nats:/),
  });
});

it('a signal ends the asking', async () => {
  const ended = AbortSignal.abort();
  await expect(placed(refusing(), ended)).rejects.toMatchObject({ code: 'interrupted' });
});
