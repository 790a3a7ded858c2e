import { describe, expect, it } from 'vitest';
import { adviceOn } from '../../../../src/nats/jetstream/config-advice.js';

describe('the advice on a refused configuration', () => {
  it.each([
    [{ max_age: '24h' }, 'for max_age write nanoseconds, such as 86400000000000 for 24h'],
    [{ max_age: '7d' }, 'for max_age write nanoseconds, such as 1000000000 for 1s'],
    [
      { duplicate_window: 120 },
      'for duplicate_window write nanoseconds, such as 1000000000 for 1s',
    ],
    [{ retention: 'work_queue' }, 'for retention write one of limits, interest, workqueue'],
    [
      { discard: 'New', storage: 'File' },
      'for discard write one of old, new, and for storage write one of file, memory',
    ],
    [{ replicas: 3 }, 'did you mean num_replicas?'],
    [{ maxAge: 1e9 }, 'did you mean max_age?'],
    [{ max_age: 0, duplicate_window: 1e8, storage: 'memory', mirror: null }, null],
    [{ of_a_newer_server: true }, null],
  ])('%j: %s', (config, advice) => {
    expect(adviceOn({ name: 'S', ...config })).toBe(advice);
  });
});
