/** A few of the services that `npm run drawn-services` draws, under the whole search. */
import { afterAll, expect, it } from 'vitest';
import { onServers } from '../../../support/nats/runs.js';
import { Searches } from '../../../support/nats/searches.js';
import { drawService } from '../../../tools/drawn-services/draw.js';
import { searchService } from '../../../tools/drawn-services/search.js';
import { isRight } from '../../../tools/drawn-services/verdict.js';

/** The search of a correct service takes seven minutes on a quiet machine, and each trial has a limit of its own. */
const LIMIT_MS = 30 * 60_000;

const searches = new Searches();
afterAll(() => searches[Symbol.dispose]());

onServers('drawn services', () => {
  // The first one is correct.
  it.concurrent.each([1002, 1001, 1013, 1024, 1030])(
    'the search is right about seed %d',
    async (seed) => {
      const service = drawService(seed);
      const answer = await searchService(service, { outDir: searches.onOneServer().outDir });
      expect(isRight(service, answer), answer.text).toBe(true);
    },
    LIMIT_MS,
  );
});
