/** The acknowledgements that a consumer with one replica may forget when its server ends. */
import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { forgettingRules } from '../../../src/qualify/forgetting.js';

interface Case {
  readonly ackedMs?: number;
  readonly config?: Json;
  readonly wiped?: string;
  readonly truncated?: string;
  readonly frozenMs?: number;
  readonly askedMs?: number;
}

it.each<[Case, boolean]>([
  [{}, false],
  [{ ackedMs: 49_999 }, false],
  [{ ackedMs: 50_000 }, true],
  [{ ackedMs: 62_000 }, false],
  [{ config: { storage: 'memory' } }, true],
  [{ config: { persist_mode: 'async' } }, true],
  [{ config: { num_replicas: 3 } }, true],
  [{ wiped: 'n1' }, true],
  [{ wiped: 'n2' }, false],
  [{ truncated: 'S' }, true],
  [{ truncated: 'OTHER' }, false],
  [{ frozenMs: 2_000 }, true],
  [{ frozenMs: 20_000 }, false],
  [{ askedMs: 59_000, ackedMs: 56_999 }, false],
  [{ askedMs: 59_000, ackedMs: 57_000 }, true],
  [{ askedMs: 30_000, ackedMs: 29_000 }, true],
  [{ askedMs: 59_000, ackedMs: 50_000, frozenMs: 51_000 }, true],
  [{ askedMs: 59_000, config: { storage: 'memory' } }, true],
])('all servers end at 60 s, with %j: %s', (given, mayForget) => {
  const { ackedMs = 1_000, config, wiped, truncated, frozenMs, askedMs } = given;
  const disturbances = new Disturbances();
  for (const server of ['n1', 'n2']) {
    disturbances.exit(server, 60_000, { isWiped: server === wiped, askedMs });
    disturbances.restart(server, 61_000);
  }
  if (truncated !== undefined) disturbances.damaged.set(truncated, new Set(['n1']));
  if (frozenMs !== undefined) disturbances.hold('freeze', frozenMs);
  disturbances.release('freeze', 55_000);
  const stream = {
    name: 'S',
    revisions: {
      configs: [{ name: 'S' }, { name: 'S', ...config }],
      timesAlone: [{ fromMs: 0, untilMs: Infinity }],
    },
    watch: { mayHold: (server: string) => server === 'n1' },
  };
  expect(forgettingRules(stream, disturbances).mayForgetAck(ackedMs, 70_000)).toBe(mayForget);
});
