/** A random stream that copies others, and the messages that are published to them. */
import { defined } from '../../../src/base/collections.js';
import type { Json } from '../../../src/base/json.js';
import type { Prng } from '../../../src/base/prng.js';

export interface Publication {
  readonly subject: string;
  readonly payload: string;
  readonly headers: Readonly<Partial<Record<string, string>>>;
}

export interface Origin {
  readonly name: string;
  readonly limits: Json;
  /** Its filters, transforms and start sequence in the target's configuration. */
  readonly link: Json;
  readonly startsByTime: boolean;
  /** Published before the target exists. */
  readonly early: readonly Publication[];
}

export interface Configuration {
  readonly name: string;
  readonly isMirror: boolean;
  readonly origins: readonly Origin[];
  readonly target: Json;
  readonly publications: readonly Publication[];
  /** How many messages a consumer acknowledges at most; null: there is no consumer. */
  readonly consumed: number | null;
  /** Whether all messages expire before the verification. */
  readonly expires: boolean;
}

const SECOND_NS = 1e9;
const EARLY = 4;
/** Ids that begin like this may occur in several origins. */
export const SHARED_ID = 'shared';

export function generateConfiguration(prng: Prng, name: string): Configuration {
  const sometimes = <T>(label: string, oneIn: number, value: T): T | undefined =>
    prng.chance(label, 1, oneIn) ? value : undefined;
  const isMirror = prng.chance('mirror', 1, 5);
  const count = isMirror ? 1 : prng.between('origins', 1, 4);
  const keys = prng.pick('keys', [2, 5, 30]);
  const ids = prng.pick('ids', ['none', 'unique', 'shared']);
  const hasRollups = prng.chance('rollups', 1, 5);
  let serial = 0;
  const publication = (origin: string): Publication => {
    const isShared = ids === 'shared' && prng.chance('shares', 1, 3);
    const id = isShared ? `${SHARED_ID}${prng.below('id', 5)}` : `own${serial}`;
    return {
      subject: `${origin}.${prng.pick('group', ['a', 'a', 'b'])}.${prng.below('key', keys)}`,
      payload: String(serial++).padEnd(prng.between('size', 10, 60), '.'),
      headers: defined({
        'Nats-Msg-Id': ids === 'none' ? undefined : id,
        'Nats-Rollup': hasRollups ? sometimes('rollup', 8, 'sub') : undefined,
      }),
    };
  };
  const origins = Array.from({ length: count }, (_, at): Origin => {
    const origin = `${name}_${at}`;
    const start = prng.pick('start', ['all', 'all', 'sequence', 'time']);
    const selection = prng.pick<Json>('selection', [
      {},
      {},
      { filter_subject: `${origin}.a.*` },
      { subject_transforms: [{ src: `${origin}.>`, dest: 'all.>' }] },
      {
        subject_transforms: [
          { src: `${origin}.a.*`, dest: 'all.a.{{wildcard(1)}}' },
          { src: `${origin}.b.1`, dest: '' },
        ],
      },
    ]);
    // The server skips the backlog of a source that connects after the target removed a message.
    const early = start === 'all' && count > 1 ? 0 : EARLY;
    return {
      name: origin,
      limits: {
        allow_rollup_hdrs: hasRollups,
        max_msgs: sometimes('origin count', 6, 10),
        max_msgs_per_subject: sometimes('origin history', 5, prng.between('origin kept', 1, 3)),
      },
      link: {
        ...selection,
        opt_start_seq: start === 'sequence' ? prng.between('first', 2, 3) : undefined,
      },
      startsByTime: start === 'time',
      early: Array.from({ length: early }, () => publication(origin)),
    };
  });
  const retention = prng.pick('retention', [
    'limits',
    'limits',
    'limits',
    'limits',
    'workqueue',
    'interest',
  ]);
  const expires = retention === 'limits' && prng.chance('expires', 1, 15);
  return {
    name,
    isMirror,
    origins,
    expires,
    target: {
      retention,
      storage: prng.pick('storage', ['file', 'memory']),
      allow_rollup_hdrs: hasRollups,
      max_msgs: sometimes('count', 3, prng.pick('max_msgs', [5, 15, 1_000])),
      max_bytes: sometimes('bytes', 4, prng.pick('max_bytes', [1_000, 3_000, 1_000_000])),
      max_msgs_per_subject: sometimes('history', 3, prng.between('kept', 1, 3)),
      max_age: expires ? SECOND_NS / 2 : sometimes('age', 3, 86_400 * SECOND_NS),
      duplicate_window: expires || isMirror ? undefined : sometimes('window', 3, 120 * SECOND_NS),
    },
    publications: Array.from({ length: prng.between('messages', 0, 50) }, () =>
      publication(prng.pick('origin', origins).name),
    ),
    consumed: retention === 'limits' ? null : prng.pick('consumed', [0, 3, 10, 100]),
  };
}
