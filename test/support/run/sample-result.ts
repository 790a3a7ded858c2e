/** A run that held, for what prints it. */
import type { RunExtras } from '../../../src/report/terminal.js';
import type { RunTimeline } from '../../../src/run/timeline.js';
import type { RunSummary } from '../../../src/run/types.js';

const state = { first: 1, last: 125_001, messages: 100_001, deleted: 25_000 };

export const summary: RunSummary = {
  schema: 1,
  verdict: 'held',
  driver: 'threads',
  seed: 1,
  elapsedMs: 2_812,
  origin: { ...state, sentinel: 125_001, tailGap: null },
  replicas: ['r1', 'r2', 'r3'].map((id) => ({ id, ...state, digest: '0123456789abcdef' })),
  messages: {
    ok: 100_001,
    lost: 0,
    duplicated: 0,
    reordered: 0,
    corrupt: 0,
    phantom: 0,
    unknown: 0,
  },
  skip: { encoding: 'entries', sequences: 25_000, batches: 3, largestBatch: 10_000, refused: 1 },
  leadership: { elections: 2, lastTerm: 2 },
  mirror: { openings: 2, rollbacks: 1, retries: 1 },
  faults: [
    {
      kind: 'stepDown',
      target: 'r1',
      status: 'installed',
      atMs: 210,
      newLeaderMs: 4,
      firstMessageMs: 9,
      caughtUpMs: 80,
    },
    {
      kind: 'kill',
      target: 'leader',
      status: 'uncovered',
      reason: 'waited 30 s for skipped >= 90000; last seen 25,000',
      atMs: null,
      newLeaderMs: null,
      firstMessageMs: null,
      caughtUpMs: null,
    },
  ],
  stallMs: 12.34,
  reasons: [],
  rate: { messagesPerSecond: 1_200_000.4, sequencesPerSecond: 1_500_000 },
  replay: 'lockstep replay run.json',
};

export const timeline: RunTimeline = {
  leaders: [
    { slot: 'r1', term: 1, fromMs: 0, toMs: 210 },
    { slot: 'r2', term: 2, fromMs: 214, toMs: null },
  ],
  skips: [],
  moments: [
    { atMs: 210, who: 'r1', text: 'refused skips 50001 to 60000: transferring' },
    { atMs: 1_250, who: 'r2', text: 'new consumer in 50 ms: the consumer went silent' },
  ],
  omitted: 0,
};

export const extras: RunExtras = {
  name: 'step-down in the middle of a skip',
  reasons: [],
  differences: [],
  stallFromMs: 210,
  stallAtMostMs: 2_000,
  comparedInMs: 61,
  color: false,
};
