/**
 * Takes in the events of a run one by one, in the order of their file, and tells its story in a
 * bounded amount of data. Files of every release are read; unknown kinds of events are passed over.
 */
import { getOrInsert } from '../../base/collections.js';
import { listOf, objectOf, textOf, type Json } from '../../base/json.js';
import { listOf as gapsIn, packed, type Gapped } from '../../base/packed-gaps.js';
import { type BucketSeries, TimeAxis } from './buckets.js';
import { Bands } from './bands.js';
import { numberOf, numberOrNull } from './fields.js';
import { LaneBuilder } from './lanes.js';
import { Marks } from './marks.js';
import { Calls } from './operations.js';
import { longestPause } from './pause.js';
import type { Gaps, Lane, Mark, Skips, Story } from './types.js';
import { firstUnplanned } from './unplanned.js';

const BUCKETS_MAX = 1_024;
/** Gaps of the origin that are listed one by one. */
const GAPS_MAX = 1_000;
/** The lanes from top to bottom. */
const ORDER: readonly Lane['what'][] = ['service', 'server', 'replica'];

export class ReportBuilder {
  readonly #axis = new TimeAxis(BUCKETS_MAX);
  readonly #lanes = new Map<string, LaneBuilder>();
  readonly #bands = new Bands();
  readonly #marks = new Marks(this.#axis);
  readonly #calls = new Calls(this.#axis);
  readonly #skips: BucketSeries<Skips> = this.#axis.series(joinedSkips);
  #run: Json = {};
  #plan: Json = {};
  #end: Json = {};
  /** The end of a test of a service. */
  #failure: Json | null = null;
  /** The time of the first event that happened; later ones count from it. */
  #beganAt: number | null = null;
  #firstDeliveryMs: number | null = null;
  #lastMs = 0;

  /** Returns whether the event is of a kind that the report shows. */
  take(event: Json): boolean {
    const kind = textOf(event['kind']);
    if (kind === 'run') this.#run = event;
    else if (kind === 'config') this.#configured(objectOf(event['plan']));
    else if (kind === 'summary') this.#end = event;
    else return this.#happened(kind, this.#since(numberOf(event, 'at')), event);
    return true;
  }

  story(): Story {
    const originMs = this.#firstDeliveryMs ?? 0;
    const summary = objectOf(this.#end['summary']);
    const { widthMs, used } = this.#axis;
    const shifted = <T extends { readonly atMs: number }>(one: T): T => {
      return { ...one, atMs: one.atMs - originMs };
    };
    const lanes = [...this.#lanes.values()]
      .map((lane) => lane.lane(this.#lastMs, originMs))
      .sort((a, b) => placeOf(a) - placeOf(b) || a.slot.localeCompare(b.slot, 'en'));
    const timesMs = Array.from({ length: used }, (_, at) => (at + 1) * widthMs - originMs);
    const failed = this.#failure;
    const skips = Array.from({ length: used }, (_, at) => this.#skips.get(at) ?? []).flat();
    const gaps = gapsOf(objectOf(this.#plan['origin']));
    return {
      name: textOf(this.#run['name']),
      driver: textOf(this.#run['driver']) || textOf(summary['driver']),
      seed: numberOrNull(this.#run, 'seed') ?? numberOrNull(summary, 'seed'),
      version: textOf(this.#run['version']),
      verdict: failed === null ? textOf(summary['verdict']) || null : 'failed',
      reasons:
        failed === null
          ? listOf(this.#end['reasons']).map((reason) => textOf(reason['text']))
          : textOf(failed['text']).split('\n'),
      replay: textOf((failed ?? summary)['replay']),
      fromMs: -originMs,
      toMs: this.#lastMs - originMs,
      timesMs,
      lanes,
      pause: longestPause(lanes, timesMs),
      faults: this.#bands.all(listOf(summary['faults']), originMs, this.#lastMs),
      marks: this.#marksWith(skips, gaps).map(shifted),
      operations: this.#calls.all(originMs),
      skips: skips.map(shifted),
      gaps,
    };
  }

  #marksWith(skips: readonly Skips[], gaps: Gaps): Mark[] {
    const marks = this.#marks.all();
    const isViolated = textOf(objectOf(this.#end['summary'])['verdict']) === 'violated';
    const isPlanned = textOf(objectOf(this.#plan['origin'])['kind']) === 'synthetic';
    if (!isViolated || !isPlanned || this.#marks.isBlamed) return marks;
    const unplanned = firstUnplanned(skips, gaps);
    return unplanned === null
      ? marks
      : [...marks, unplanned].sort((one, other) => one.atMs - other.atMs);
  }

  #configured(plan: Json): void {
    this.#plan = plan;
    this.#bands.planned(plan, textOf(this.#run['driver']));
  }

  #since(at: number): number {
    this.#beganAt ??= at;
    const ms = Math.max(0, at - this.#beganAt);
    this.#lastMs = Math.max(this.#lastMs, ms);
    this.#axis.at(ms);
    return ms;
  }

  #happened(kind: string, atMs: number, event: Json): boolean {
    const slot = textOf(event['slot']);
    switch (kind) {
      case 'role':
        this.#laneOf(slot).role(atMs, event);
        return true;
      case 'progress':
        this.#laneOf(slot).progress(atMs, event);
        return true;
      case 'commit':
        this.#laneOf(slot).committed(atMs, event);
        return true;
      case 'apply':
        this.#laneOf(slot).applied(atMs, event);
        return true;
      case 'exit':
        this.#laneOf(slot).ended(atMs);
        this.#marks.add(atMs, 'ended', slot, `ended: ${textOf(event['reason'])}`);
        return true;
      case 'member':
        this.#marks.add(
          atMs,
          'member',
          slot,
          `${textOf(event['member'])} ${textOf(event['state'])}`,
        );
        return true;
      case 'catchUp':
        this.#marks.add(atMs, 'catchUp', slot, "takes chunks of the leader's store");
        return true;
      case 'process':
        this.#laneOf(slot).process(atMs, event);
        if (textOf(event['reason']) === '') return true;
        this.#marks.add(atMs, 'violation', slot, textOf(event['reason']));
        return true;
      case 'operation':
        this.#calls.add(atMs, event);
        return true;
      case 'failure':
        this.#failure = event;
        if (!this.#marks.isBlamed) this.#marks.add(atMs, 'failure', '', 'the test failed');
        return true;
      case 'fault':
        this.#bands.fault(atMs, event);
        return true;
      case 'firstDelivery':
        this.#firstDeliveryMs ??= atMs;
        return true;
      case 'propose':
        this.#proposed(atMs, slot, event);
        return true;
      default:
        return this.#marked(kind, atMs, slot, event);
    }
  }

  #marked(kind: string, atMs: number, slot: string, event: Json): boolean {
    const marks = this.#marks;
    if (kind === 'violation') {
      const text = `${textOf(event['property'])}: ${textOf(event['text'])}`;
      marks.add(this.#wentWrongAt(atMs, slot, event), 'violation', slot, text);
    } else if (kind === 'harness') marks.add(atMs, 'harness', '', textOf(event['reason']));
    else if (kind === 'note') marks.add(atMs, 'note', '', textOf(event['text']));
    else if (kind === 'late') {
      const text = `${textOf(event['who'])} was ${numberOf(event, 'byMs')} ms late`;
      marks.add(atMs, 'late', '', text);
    } else if (kind === 'transfer') {
      const text = `transfer to ${textOf(event['to'])} ${textOf(event['state'])}`;
      marks.add(atMs, 'transfer', slot, text);
    } else if (kind === 'condition') {
      const text = `mirror ${textOf(event['condition'])}: ${textOf(event['reason'])}`;
      marks.add(atMs, 'condition', slot, text);
    } else return false;
    return true;
  }

  /** Stores are compared at the end: a wrong message came when its store passed the sequence. */
  #wentWrongAt(atMs: number, slot: string, event: Json): number {
    const seq = numberOrNull(event, 'seq');
    const passedMs = seq === null ? null : this.#lanes.get(slot)?.passedAt(seq);
    return Math.min(atMs, passedMs ?? atMs);
  }

  #proposed(atMs: number, slot: string, event: Json): void {
    const [first, last] = [numberOf(event, 'first'), numberOf(event, 'last')];
    const error = objectOf(event['refused']);
    const isRefused = error['code'] !== undefined;
    const what = textOf(event['what']);
    if (isRefused) {
      const text = `${what} ${first} to ${last} refused: ${textOf(error['code'])}`;
      this.#marks.add(atMs, 'refusal', slot, text);
    }
    if (what === 'messages' || what === 'identity') return;
    const sequences = isRefused ? 0 : last - first + 1;
    const refused = isRefused ? 1 : 0;
    const skips = { atMs, slot, first, last, batches: 1, sequences, refused };
    this.#skips.add(this.#axis.at(atMs), skips);
  }

  #laneOf(slot: string): LaneBuilder {
    return getOrInsert(this.#lanes, slot, () => new LaneBuilder(slot, this.#axis));
  }
}

function placeOf({ what }: Lane): number {
  return ORDER.indexOf(what);
}

function joinedSkips(earlier: Skips, later: Skips): Skips {
  return {
    ...earlier,
    first: Math.min(earlier.first, later.first),
    last: Math.max(earlier.last, later.last),
    batches: earlier.batches + later.batches,
    sequences: earlier.sequences + later.sequences,
    refused: earlier.refused + later.refused,
  };
}

/** Millions of gaps of a running command, which are never all objects at once. */
function packedGapsOf(bounds: Float64Array): Gaps {
  let sequences = 0;
  for (let at = 0; at < bounds.length; at += 2) sequences += bounds[at + 1]! - bounds[at]! + 1;
  const ranges = gapsIn(bounds.subarray(0, 2 * GAPS_MAX));
  return { ranges, count: bounds.length / 2, sequences };
}

/** Gaps are given by sequences, or by the number of messages that they follow. */
function gapsOf(origin: Json): Gaps {
  const bounds = packed(origin as unknown as Gapped)?.bounds;
  if (bounds !== undefined) return packedGapsOf(bounds);
  let sequences = 0;
  const ranges = listOf(origin['gaps']).map((gap) => {
    const first = numberOrNull(gap, 'first') ?? numberOf(gap, 'after') + sequences + 1;
    const last = numberOrNull(gap, 'last') ?? first + numberOf(gap, 'count') - 1;
    sequences += last - first + 1;
    return { first, last };
  });
  return { ranges: ranges.slice(0, GAPS_MAX), count: ranges.length, sequences };
}
