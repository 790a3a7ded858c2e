/** The test that a newcomer would write for a drawn service, and the search with default options. */
import { deepStrictEqual } from 'node:assert/strict';
import { searchFaults, type RunnerOptions, type SearchedTest } from '../../../src/index.js';
import type { DrawnService } from './description.js';
import { effectsOf, messagesOf, natsOptionsOf, send, start } from './set-up.js';
import { answerOf, type Answer } from './verdict.js';

function testOf(service: DrawnService): SearchedTest {
  const messages = messagesOf(service);
  const hasPoison = service.kinds.some(({ role }) => role === 'poison');
  return async ({ nats }) => {
    await start(nats, service);
    await send(nats, service, messages);
    await nats.settled(hasPoison ? { unacknowledged: 'allowed' } : {});

    const read = async (name: string): Promise<string[]> =>
      (await (await nats.stream(name)).messages()).map(({ text }) => text);
    deepStrictEqual(
      await effectsOf(nats, service, read),
      messages.map(({ id }) => id),
    );
  };
}

/** Runs the search in this process. It needs a build, and the repository's root as working folder. */
export function searchService(
  service: DrawnService,
  options: Pick<RunnerOptions, 'outDir' | 'signal'> = {},
): Promise<Answer> {
  const natsOptions = natsOptionsOf(service);
  const name = `drawn service ${service.seed}`;
  return answerOf(searchFaults(testOf(service), { ...options, natsOptions, name }));
}
