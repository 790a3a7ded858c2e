import { expect, it } from 'vitest';
import { lookAtCopies } from '../../../../src/kit/service/copies.js';
import type { JetStreamAdmin } from '../../../../src/nats/jetstream/admin.js';

const MINUTE_NS = 60e9;

it.each([
  [{ sources: [{ name: 'IN', lag: 0, active: 1 }] }, true],
  [{ sources: [{ name: 'IN', lag: 1, active: 1 }] }, false],
  [{ sources: [{ name: 'IN', lag: 0, active: 2 * MINUTE_NS }] }, false],
  [{ mirror: { name: 'IN', lag: 0, active: -1 } }, false],
  [{ mirror: { name: 'IN', lag: 0, active: -1, external: {} } }, true],
  [{ mirror: { name: 'ABSENT', lag: 0, active: -1 } }, true],
])('has %j caught up during the last minute: %s', async (info, hasCaughtUp) => {
  const admin = {
    streamNames: () => Promise.resolve(['IN', 'COPY']),
    streamInfo: (name: string) => Promise.resolve(name === 'COPY' ? info : {}),
  } as unknown as JetStreamAdmin;
  expect('value' in (await lookAtCopies(admin, Date.now() - 60_000))).toBe(hasCaughtUp);
});
