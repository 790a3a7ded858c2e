import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { Ledger, type Published } from '../../../src/qualify/ledger.js';
import { BATCH_ID, DUPLICATE } from '../../../src/qualify/publisher.js';
import { judgeRefusals } from '../../../src/qualify/refusals.js';

const NEW = { discard: 'new', max_msgs: 5 };
const PER_SUBJECT = { ...NEW, max_msgs_per_subject: 1 };
const LARGE = 'message size exceeds maximum allowed';
const REFUSED_MS = 50_000;
const KINDS: readonly Partial<Published>[] = [
  {},
  { headers: {}, headerBytes: 40 },
  { headers: { [BATCH_ID]: 'b' }, headerBytes: 80 },
];

/** For the load, a workload and a batch. The tenth message of 128 bytes is refused. */
function endsOf(
  response: string,
  limits: Json,
  { untilMs = Infinity, disturbances = new Disturbances() } = {},
): string[] {
  const ledger = new Ledger(0);
  for (let left = 10; left > 0; left--) ledger.add('a', 128, REFUSED_MS);
  const periods = [
    { facts: factsOfConfig({ name: 'S', ...limits }), fromMs: 0, untilMs },
    { facts: factsOfConfig({ name: 'S' }), fromMs: 0, untilMs: Infinity },
  ];
  return KINDS.map((kind) => {
    const message = { ...ledger.messages.at(-1)!, ...kind, refusedMs: REFUSED_MS };
    const history = {
      messages: ledger.messages,
      refused: [{ message, response }],
      periods,
      disturbances,
    };
    const { obstacles, hasDoubtful } = judgeRefusals(history, [128]);
    if (obstacles.length > 0) return 'fails';
    return hasDoubtful ? 'named' : 'passes';
  });
}

it.each<[string, Json, string]>([
  ['maximum messages exceeded', {}, 'fails fails fails'],
  ['maximum messages exceeded', { max_msgs: 5 }, 'fails fails fails'],
  ['maximum messages exceeded', NEW, 'passes passes passes'],
  ['maximum messages exceeded', { ...NEW, max_msgs: 19 }, 'passes passes passes'],
  ['maximum messages exceeded', { ...NEW, max_msgs: 20 }, 'fails fails fails'],
  ['maximum messages per subject exceeded', NEW, 'fails fails fails'],
  ['maximum messages per subject exceeded', PER_SUBJECT, 'fails fails fails'],
  [
    'maximum messages per subject exceeded',
    { ...PER_SUBJECT, discard_new_per_subject: true },
    'passes passes passes',
  ],
  ['maximum bytes exceeded', NEW, 'fails fails fails'],
  ['maximum bytes exceeded', { max_bytes: 100 }, 'passes passes passes'],
  ['maximum bytes exceeded', { ...NEW, max_bytes: 5_000 }, 'passes passes passes'],
  ['maximum bytes exceeded', { ...NEW, max_bytes: 50_000 }, 'fails fails fails'],
  [LARGE, {}, 'fails fails fails'],
  [LARGE, { max_msg_size: 1_024 }, 'fails fails fails'],
  [LARGE, { max_msg_size: 128 }, 'fails passes passes'],
  [LARGE, { max_msg_size: 127 }, 'passes passes passes'],
  ['wrong last sequence: 7', {}, 'fails named named'],
  ['atomic publish batch is incomplete', {}, 'fails fails named'],
  ['atomic publish batch is incomplete', { max_msg_size: 200 }, 'fails fails passes'],
  ['jobs.batch.incomplete: maximum messages exceeded', NEW, 'passes passes passes'],
  ['maximum messages exceeded', { max_msg_size: 100 }, 'fails fails fails'],
  ['atomic publish batch ID is invalid', {}, 'fails fails named'],
  ['resource limits exceeded for account', {}, 'named named named'],
  [DUPLICATE, {}, 'passes passes passes'],
])('"%s" from a stream with %j: %s', (response, limits, ends) => {
  expect(endsOf(response, limits).join(' ')).toBe(ends);
});

it.each<[string, Json]>([
  ['maximum messages exceeded', NEW],
  [LARGE, { max_msg_size: 127 }],
])('"%s" is named once %j has been replaced', (response, limits) => {
  expect(endsOf(response, limits, { untilMs: REFUSED_MS - 5_000 })).toEqual([
    'named',
    'named',
    'named',
  ]);
});

it('a fault can make a batch incomplete', () => {
  const disturbances = new Disturbances();
  disturbances.upset('stepDown', REFUSED_MS, false);
  expect(endsOf('atomic publish batch is incomplete', {}, { disturbances }).at(-1)).toBe('passes');
});
