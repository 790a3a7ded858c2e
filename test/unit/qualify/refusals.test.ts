import { expect, it } from 'vitest';
import { Ledger } from '../../../src/qualify/ledger.js';
import { DUPLICATE } from '../../../src/qualify/publisher.js';
import { judgeRefusals } from '../../../src/qualify/refusals.js';

const NEW = { discard: 'new', max_msgs: 5 };
const LARGE = 'message size exceeds maximum allowed';

it.each<[string, object, string, string]>([
  ['maximum messages exceeded', {}, 'fails', 'fails'],
  ['maximum messages exceeded', { max_msgs: 5 }, 'fails', 'fails'],
  ['maximum messages exceeded', NEW, 'passes', 'passes'],
  ['maximum messages per subject exceeded', NEW, 'fails', 'fails'],
  [
    'maximum messages per subject exceeded',
    { ...NEW, max_msgs_per_subject: 1 },
    'passes',
    'passes',
  ],
  ['maximum bytes exceeded', NEW, 'fails', 'fails'],
  ['maximum bytes exceeded', { max_bytes: 100 }, 'passes', 'passes'],
  [LARGE, {}, 'fails', 'fails'],
  [LARGE, { max_msg_size: 1_024 }, 'fails', 'passes'],
  [LARGE, { max_msg_size: 127 }, 'passes', 'passes'],
  ['wrong last sequence: 7', {}, 'fails', 'is named'],
  ['atomic publish batch is incomplete', {}, 'fails', 'passes'],
  ['resource limits exceeded for account', {}, 'is named', 'is named'],
  [DUPLICATE, {}, 'passes', 'passes'],
])(
  '"%s" from a stream that once had %j: the load %s, a workload %s',
  (response, limits, ...ends) => {
    const load = new Ledger(0).add('a', 128, 0);
    const seen = [load, { ...load, headers: {} }].map((message) => {
      const { obstacles, hasDoubtful } = judgeRefusals(
        [{ message, response }],
        [{ ...limits }, {}],
        [128],
      );
      if (obstacles.length > 0) return 'fails';
      return hasDoubtful ? 'is named' : 'passes';
    });
    expect(seen).toEqual(ends);
  },
);
