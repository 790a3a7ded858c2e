/** The held-out mutants of src/core/mirror. */
import type { TestedMutant } from './types.js';

export const HELD_OUT_MIRROR: readonly TestedMutant[] = [
  {
    id: 'U21',
    title: 'lost deliveries are skipped as a gap',
    source: 'docs/mirror.md, rule 1',
    edits: [
      {
        file: 'src/core/mirror/consumer.js',
        find: 'deliverySeq === this.#cursor.deliverySeq + 1',
        replace: 'deliverySeq > this.#cursor.deliverySeq',
      },
    ],
    test: 'test/unit/core/mirror/delivery.test.ts',
    titled: 'ahead in sequence and number',
  },
  {
    id: 'U22',
    title: 'a heartbeat does not repeat the credit',
    source: 'docs/mirror.md, rule 1',
    edits: [{ file: 'src/core/mirror/consumer.js', find: ' || this.#creditDue', replace: '' }],
    test: 'test/unit/core/mirror/delivery.test.ts',
    titled: 'credit once more',
  },
  {
    id: 'U23',
    title: 'the number of a heartbeat is compared with the sequence',
    source: 'docs/mirror.md, rule 1',
    edits: [
      {
        file: 'src/core/mirror/consumer.js',
        find: 'lastDeliverySeq <= this.#cursor.deliverySeq',
        replace: 'lastDeliverySeq <= this.#cursor.seq',
      },
    ],
    test: 'test/unit/core/mirror/delivery.test.ts',
    titled: 'a heartbeat with a higher number',
  },
  {
    id: 'U24',
    title: 'a batch of skips is proposed into too little room',
    source: 'docs/mirror.md, rule 2',
    edits: [
      {
        file: 'src/core/mirror/consumer.js',
        find: 'skip.bytesNeeded > ports.room()',
        replace: 'ports.room() === 0',
      },
    ],
    test: 'test/unit/core/mirror/skip.test.ts',
    titled: 'no room for the next batch',
  },
  {
    id: 'U25',
    title: 'a request does not close the gate',
    source: 'docs/mirror.md, rule 5',
    edits: [{ file: 'src/core/mirror/pacing.js', find: 'this.#sinceRequest = 0;', replace: '' }],
    test: 'test/unit/core/mirror/leadership.test.ts',
    titled: 'a loss every time',
  },
  {
    id: 'U26',
    title: 'frames do not end the silence',
    source: 'docs/mirror.md, rules 5 and 13',
    edits: [{ file: 'src/core/mirror/consumer.js', find: 'this.#silentTicks = 0;', replace: '' }],
    test: 'test/unit/core/mirror/setup.test.ts',
    titled: 'any frame of the opening puts it off',
  },
  {
    id: 'U27',
    title: 'the lag leaves out the rest of a frame',
    source: 'docs/mirror.md, rules 3 and 13',
    edits: [
      {
        file: 'src/core/mirror/intake.js',
        find: 'frame.pending + frame.count - index',
        replace: 'frame.pending',
      },
    ],
    test: 'test/unit/core/mirror/delivery.test.ts',
    titled: 'a batch that ends inside a frame',
  },
  {
    id: 'U28',
    title: 'a mirror that has caught up diverges when it reopens',
    source: 'docs/mirror.md, rule 12',
    edits: [
      {
        file: 'src/core/mirror/create-response.js',
        find: 'last < storeLast',
        replace: 'last <= storeLast',
      },
    ],
    test: 'test/unit/core/mirror/setup.test.ts',
    titled: 'messages accepted and not applied',
  },
  {
    id: 'U29',
    title: 'the message behind a gap is dropped as stale',
    source: 'docs/mirror.md, rule 2',
    edits: [
      {
        file: 'src/core/mirror/skip-job.js',
        find: 'return this.#next - 1;',
        replace: 'return this.#next;',
      },
    ],
    test: 'test/unit/core/mirror/skip.test.ts',
    titled: 'one sequence -> one skip',
  },
  {
    id: 'U30',
    title: 'an abandoned transfer plans an opening beside the live one',
    source: 'docs/mirror.md, rule 7',
    edits: [
      {
        file: 'src/core/mirror/mirror.js',
        find: 'this.#live === null && !this.#pacing.isPlanned',
        replace: '!this.#pacing.isPlanned',
      },
    ],
    test: 'test/unit/core/mirror/leadership.test.ts',
    titled: 'abandoned while the opening lives',
  },
];
