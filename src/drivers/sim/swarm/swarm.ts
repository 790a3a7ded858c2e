/**
 * Draws a whole run from one seed: the size of the cluster, load and gaps, the encoding of skips,
 * links, disks, clocks, bounds and a list of faults. Each draw has its own label, so that adding or
 * removing a draw does not change the others. The kinds of fault that may occur are drawn too
 * (swarm testing: Groce et al., ISSTA 2012): a run without a kind reaches states that this kind
 * would have hidden.
 */
import type {
  Conditions,
  HealedConditions,
  LinkConditions,
  LoadShape,
  Tuning,
} from '../../../scenario/sim-block.js';
import { REPLICAS_MAX, TICK_MS } from '../../../base/limits.js';
import { slotsOf } from '../../../base/member.js';
import { createPrng, type OnDraw, type Prng } from '../../../base/prng.js';
import type { Scenario } from '../../../scenario/schema.js';
import type { SyntheticOriginPlan } from '../../../scenario/types.js';
import { SKIP_BYTES } from '../../../core/stream/layout.js';
import { CALM, statedConditions } from '../conditions.js';
import { drawFaults } from './draws.js';
import { FOCUS_DRAWS, LEANINGS, type Leaning, type SwarmFocus } from './focus.js';

export interface DrawOptions {
  readonly onDraw?: OnDraw | undefined;
  /**
   * Breaks more members than the cluster tolerates. Such a run has no phase in which the cluster
   * must make progress.
   */
  readonly beyondQuorum?: boolean;
  /** The focus of the run. Default: drawn. */
  readonly focus?: SwarmFocus | undefined;
  /** Default: drawn. */
  readonly replicas?: number;
}

const SAFETY_MS_MIN = 500;
const SAFETY_MS_MAX = 3_000;
/** A few runs last long enough for absences of many terms, and for the longest backoff. */
const LONG_SAFETY_MS_MAX = 20_000;

const GAP_COUNTS = [1, 2, 7, 300, 1_000, 9_999, 10_000, 10_001, 25_000];
/** A range costs the same at any size, so these take sequences across 31 and 32 bits. */
const RANGE_GAP_COUNTS = [...GAP_COUNTS, 0x7fff_ffc0, 0xffff_ffc0, 1e12];
/** A leading gap is one jump under either encoding. Streams then cross 31 and 32 bits. */
const LEADING_GAP_COUNTS = [0x7fff_ffc0, 0xffff_ffc0, 0xffff_ffff, 0x1_0000_0000];
/** For small batches: there a larger gap makes more entries and shows nothing new. */
const SMALL_GAP_COUNTS = [1, 2, 7, 14, 101];
/** More gaps than a store has room for at first. */
const MANY_GAPS = 40;
const BATCH_COUNTS = [1, 2, 7, 100, 10_000];
const SMALL_BATCH = 1_000;
/** Bytes of a message beyond its payload: subject, headers and padding. */
const RECORD_EXTRA_BYTES = 88;

/** Delays of a link and of a write in microseconds. An election takes two of each: up to 180 ms. */
const SLOW_DELAYS = [
  [40_000, 100],
  [80_000, 100],
  [90_000, 100],
  [45_000, 45_000],
  [100, 85_000],
] as const;
/** Split votes make this many elections in a row too rare to meet; a livelock soon has more. */
const TERMS_AT_MOST = 40;

export function drawFocus(seed: number, onDraw?: OnDraw): SwarmFocus {
  return createPrng(seed, onDraw).fork('swarm').pick('focus', FOCUS_DRAWS);
}

export function drawSwarm(seed: number, options: DrawOptions = {}): Scenario {
  const { beyondQuorum = false, onDraw } = options;
  const prng = createPrng(seed, onDraw).fork('swarm');
  const drawn = drawFocus(seed, onDraw);
  // A run beyond the quorum is mixed, unless a focus is asked for.
  const leaning = LEANINGS[options.focus ?? (beyondQuorum ? 'mixed' : drawn)];
  const replicas = options.replicas ?? prng.pick('replicas', leaning.replicas);
  const safetyMsMax = prng.chance('long', 1, 16) ? LONG_SAFETY_MS_MAX : SAFETY_MS_MAX;
  const safetyMs = prng.between('safety', SAFETY_MS_MIN, safetyMsMax);
  const size = prng.between('size', 0, 256);
  const sizeMax = size + prng.pick('sizes', [0, 0, 100, 1_000, 8_000]);
  const tuning = drawTuning(prng.fork('tuning'), sizeMax, leaning);
  const { batchCountMax = Infinity, batchBytesMax = Infinity } = tuning.limits;
  const skipsMost = Math.min(batchCountMax, batchBytesMax / SKIP_BYTES);
  const skip = prng.pick('skip', ['entries', 'range'] as const);
  const entryGapCounts = skipsMost < SMALL_BATCH ? SMALL_GAP_COUNTS : GAP_COUNTS;
  const gapCounts = skip === 'range' ? RANGE_GAP_COUNTS : entryGapCounts;
  const origin = drawOrigin(prng.fork('origin'), { safetyMs, size, gapCounts, leaning });
  const { messages, rate, gaps } = origin;
  const last = gaps.reduce((sum, { count }) => sum + count, messages);
  const load = drawLoad(prng.fork('load'), origin, { sizeMax, safetyMs });
  const syncsAlways = (tuning.journal?.sync ?? 'always') === 'always';
  const faults = drawFaults(prng.fork('faults'), {
    replicas,
    safetyMs,
    last,
    beyondQuorum,
    leaning,
    syncsAlways,
  });
  const joining = faults.filter(({ addReplica }) => addReplica !== undefined).length;
  const slots = Math.max(replicas, Math.min(replicas + joining, REPLICAS_MAX));
  const core = leaning.changesMembers
    ? drawAllButOne(prng.fork('core'), slots)
    : drawCore(prng.fork('core'), replicas);
  const conditions = drawConditions(prng.fork('conditions'), leaning);
  const slow = leaning.isSlow && drawSlow(prng.fork('slow'));
  return {
    version: 1,
    name: `drawn by seed ${seed}`,
    seed,
    replicas,
    election: prng.pick('election', leaning.elections),
    timeScale: prng.pick('time scale', [0.01, 0.01, 0.05]),
    mirror: { skip },
    origin: {
      synthetic: { messages, size, ...(rate !== null && { rate }), gaps: [...gaps] },
    },
    faults,
    ...(beyondQuorum && { beyondQuorum }),
    expect: { covered: [] },
    sim: {
      healAfter: `${safetyMs}ms`,
      faultModel: 'swarm',
      ...(core.length < slots && !slow && { core }),
      restAfter: `${prng.between('sentinel', 0, 300)}ms`,
      ...statedConditions({ ...conditions, ...slow }),
      ...(prng.chance('poor', 1, 3) && { healedTo: drawPoor(prng.fork('poor'), tuning) }),
      ...(slow && { healedTo: slow, termsAtMost: TERMS_AT_MOST }),
      tuning,
      load,
    },
  };
}

function drawOrigin(
  prng: Prng,
  of: {
    readonly safetyMs: number;
    readonly size: number;
    readonly gapCounts: readonly number[];
    readonly leaning: Leaning;
  },
): SyntheticOriginPlan {
  const messages = prng.between('messages', 20, prng.pick('most', of.leaning.messagesMax));
  const gaps: { after: number; count: number }[] = [];
  const { gapsMin, gapsMax, floods } = of.leaning;
  const hasMany = prng.fork('many gaps').chance('many', 1, 16);
  const wanted = hasMany ? MANY_GAPS : prng.between('gaps', gapsMin, gapsMax);
  const apart = hasMany ? Math.ceil(messages / MANY_GAPS) : Math.floor(messages / 3);
  let after = 0;
  for (let gap = 0; gap < wanted; gap++) {
    // Some gaps begin the stream, or leave a single message between them.
    const farthest = prng.chance('near', 1, 4) ? 1 : apart;
    after += prng.between('after', gap === 0 ? 0 : 1, farthest);
    if (after > messages) break;
    gaps.push({ after, count: prng.pick('count', hasMany ? SMALL_GAP_COUNTS : of.gapCounts) });
  }
  if (prng.chance('high first sequence', 1, 8)) {
    const leading = { after: 0, count: prng.pick('leading', LEADING_GAP_COUNTS) };
    gaps.splice(0, gaps[0]?.after === 0 ? 1 : 0, leading);
  }
  // Most runs deliver over the whole phase, so that faults fire under load.
  const paced = Math.max(1, Math.floor((messages * 1_100) / of.safetyMs));
  const rate = prng.chance('flood', floods, 20) ? null : paced;
  return { kind: 'synthetic', messages, size: of.size, rate, gaps };
}

/** Most runs without a rate publish in bursts, over the whole phase. */
function drawLoad(
  prng: Prng,
  { messages, rate, gaps }: SyntheticOriginPlan,
  { sizeMax, safetyMs }: { readonly sizeMax: number; readonly safetyMs: number },
): LoadShape {
  const bursts = rate === null && prng.chance('bursts', 3, 4);
  const count = prng.between('count', 4, 40);
  const burst = { messages: Math.ceil(messages / count), everyMs: Math.ceil(safetyMs / count) };
  // Some mirrors open before the first message of a stream with a leading gap exists.
  const opensEmpty = gaps[0]?.after === 0 && prng.chance('opens empty', 1, 6);
  return {
    heldBack: opensEmpty ? messages + 1 : prng.between('held back', 1, 15),
    burst: bursts ? burst : null,
    sizeMax,
    headersEvery: prng.pick('headers', [1, 8, 8, 1_000_000]),
    adjacent: prng.chance('adjacent', 1, 2),
  };
}

/** Some runs have bounds so small that they are reached all the time. */
function drawTuning(prng: Prng, sizeMax: number, leaning: Leaning): Tuning {
  const electionTicksMin = prng.pick('election', leaning.electionTicks);
  const timing = {
    electionTicksMin,
    electionTicksMax: 2 * electionTicksMin,
    heartbeatTicks: Math.max(1, Math.floor(electionTicksMin / 4)),
  };
  const checks = {
    preVote: !prng.chance('no pre-vote', 1, 6),
    checkQuorum: !prng.chance('no check-quorum', 1, 6),
    beatsCommits: prng.chance('beats commits', 1, 10),
    ...(prng.chance('journal', leaning.journals, 20) && {
      journal: drawJournal(prng.fork('journal')),
    }),
  };
  const log = drawLogBounds(prng.fork('log'), leaning);
  if (!prng.chance('tight', leaning.tight, 20)) return { ...checks, limits: { ...timing, ...log } };
  const recordBytesMax = sizeMax + RECORD_EXTRA_BYTES;
  const batchBytesMax = recordBytesMax * prng.pick('batch bytes', leaning.batchRecords);
  return {
    ...checks,
    limits: {
      ...timing,
      ...log,
      // In a few runs the largest messages block the mirror.
      recordBytesMax: prng.chance('blocks', 1, 20)
        ? 8 * Math.ceil(sizeMax / 8) + 40
        : recordBytesMax,
      batchBytesMax,
      batchCountMax: prng.pick('batch', BATCH_COUNTS),
      uncommittedBytesMax: batchBytesMax * prng.pick('uncommitted', leaning.uncommittedBatches),
      inflightAppendsMax: prng.pick('inflight', [1, 2, 8, 64]),
      inflightBytesMax: batchBytesMax * prng.pick('inflight bytes', [1, 4]),
      appendBytesMax: prng.pick('append', [1, batchBytesMax, 10 * batchBytesMax]),
    },
    window: {
      messages: prng.pick('window', [1, 5, 64, 65_536]),
      bytes: recordBytesMax * prng.pick('window bytes', [1, 3, 50]),
      recordBytes: recordBytesMax,
    },
  };
}

function drawJournal(prng: Prng): NonNullable<Tuning['journal']> {
  return {
    sync: prng.pick('sync', ['always', 'always', '50ms', 'never'] as const),
    segmentBytes: prng.pick('segment', [500, 4_000, 30_000, 1_000_000]),
  };
}

/** In some runs logs are so short that members who were away get their part from a store. */
function drawLogBounds(prng: Prng, { shortLogs }: Leaning): Tuning['limits'] {
  if (!prng.chance('short', shortLogs, 20)) return {};
  return {
    logEntriesMax: prng.pick('entries', [10, 100, 1_000_000]),
    keptEntriesMax: prng.pick('kept entries', [1, 5, 50]),
    keptBytesMax: prng.pick('kept bytes', [1_000, 1_000_000]),
    cutEntries: prng.pick('cut entries', [1, 7, 100]),
    cutBytes: prng.pick('cut bytes', [1, 5_000, 1_000_000]),
  };
}

export function drawConditions(prng: Prng, { links } = LEANINGS.mixed): Conditions {
  return {
    peers: drawLink(prng.fork('peers'), links),
    origin: drawLink(prng.fork('origin'), LEANINGS.mixed.links),
    control: drawLink(prng.fork('control'), LEANINGS.mixed.links),
    writeMinUs: 10,
    writeMaxUs: prng.pick('write', [50, 500, 5_000, 20_000, 40_000]),
    turnUs: prng.pick('turn', [5, 20, 200]),
    driftPerMille: prng.pick('drift', [0, 0, 20, 100]),
  };
}

/** Poor but legal: an election's messages and writes together fit the shortest time-out. */
function drawPoor(prng: Prng, { limits }: Tuning): HealedConditions {
  const stepUs = (limits.electionTicksMin! * TICK_MS * 1_000) / 10;
  const link = (): LinkConditions => ({
    delayMinUs: 100,
    delayMaxUs: prng.pick('delay', [1_000, stepUs]),
    lossPerMille: prng.pick('loss', [0, 20]),
    duplicatePerMille: prng.pick('duplicate', [0, 50]),
    reorderPerMille: prng.pick('reorder', [0, 20]),
    reorderMaxUs: stepUs,
  });
  return { peers: link(), origin: link(), writeMaxUs: prng.pick('write', [1_000, stepUs]) };
}

function drawSlow(prng: Prng): HealedConditions {
  const [linkUs, writeUs] = prng.pick('delays', SLOW_DELAYS);
  const least = (us: number): number => us - us / 20;
  return {
    peers: { ...CALM.peers, delayMinUs: least(linkUs), delayMaxUs: linkUs },
    writeMinUs: least(writeUs),
    writeMaxUs: writeUs,
  };
}

function drawLink(prng: Prng, links: Leaning['links']): LinkConditions {
  const delayMinUs = prng.pick('delay', [20, 100, 1_000]);
  return {
    delayMinUs,
    delayMaxUs: delayMinUs * prng.pick('spread', [1, 2, 10]),
    lossPerMille: prng.pick('loss', [0, 0, 1, 10, 50]),
    duplicatePerMille: prng.pick('duplicate', links.duplicate),
    reorderPerMille: prng.pick('reorder', links.reorder),
    reorderMaxUs: prng.pick('overtaken', links.overtakenUs),
  };
}

/** In some runs one slot stays silent, and the others have to complete their changes without it. */
function drawAllButOne(prng: Prng, count: number): string[] {
  const slots = slotsOf(count);
  if (count > 3 && prng.chance('one stays out', 1, 4)) slots.splice(prng.below('who', count), 1);
  return slots;
}

/** All members in most runs, otherwise a majority. */
function drawCore(prng: Prng, replicas: number): string[] {
  const slots = slotsOf(replicas);
  if (!prng.chance('some stay out', 1, 3)) return slots;
  for (let out = prng.between('out', 1, Math.max(1, Math.ceil(replicas / 2) - 1)); out > 0; out--) {
    if ((slots.length - 1) * 2 <= replicas) break;
    slots.splice(prng.below('who', slots.length), 1);
  }
  return slots;
}
