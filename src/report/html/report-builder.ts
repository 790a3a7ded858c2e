/**
 * Builds the data of a run's report from its events, in the order of their file. The size of the
 * data is bounded. It reads files of every release and skips unknown kinds of events.
 */
import { getOrInsert } from '../../base/collections.js';
import { listOf, objectOf, textOf, type Json } from '../../base/json.js';
import { slotOf } from '../../base/member.js';
import { serverLines } from '../../base/server-summary.js';
import { grouped } from '../../base/text.js';
import { listOf as gapsIn, packed, type Gapped } from '../../base/packed-gaps.js';
import { type BucketSeries, TimeAxis } from './buckets.js';
import { FaultBands } from './faults.js';
import { numberOf, numberOrNull } from './fields.js';
import { LaneBuilder } from './lanes.js';
import { isFinding, Marks } from './marks.js';
import { OperationBars } from './operations.js';
import { SkipBatches } from './skip-batches.js';
import { focusOn, locateStall, Pauses } from './stall.js';
import { healthLines, streamsTable, untestedIn } from './streams.js';
import { Story } from './story.js';
import { Trace } from './trace.js';
import type {
  FaultBand,
  Focus,
  Gaps,
  Interval,
  Lane,
  Mark,
  ReportData,
  Skips,
  Stall,
} from './types.js';
import { firstUnplanned } from './unplanned.js';

const BUCKETS_MAX = 1_024;
/** Gaps of the origin that are listed one by one. */
const GAPS_MAX = 1_000;
/** The lanes from top to bottom. */
const ORDER: readonly Lane['what'][] = ['service', 'server', 'replica'];

export class ReportBuilder {
  readonly #axis = new TimeAxis(BUCKETS_MAX);
  readonly #lanes = new Map<string, LaneBuilder>();
  readonly #bands = new FaultBands();
  readonly #marks = new Marks(this.#axis);
  readonly #calls = new OperationBars(this.#axis);
  readonly #skips: BucketSeries<Skips> = this.#axis.series(joinedSkips);
  readonly #skipBatches = new SkipBatches();
  readonly #pauses = new Pauses();
  readonly #trace = new Trace();
  readonly #story = new Story();
  #run: Json = {};
  #plan: Json = {};
  #end: Json = {};
  /** The end of a test of a service. */
  #failure: Json | null = null;
  /** The time of the first event that happened; later ones count from it. */
  #beganAt: number | null = null;
  #firstDeliveryMs: number | null = null;
  #lastMs = 0;
  #drawnStream = '';
  /** The first entry that a store rejected. Only the simulator also reports it as a violation. */
  #rejected: Mark | null = null;

  /** Returns whether the event is of a kind that the report shows. */
  take(event: Json): boolean {
    const kind = textOf(event['kind']);
    // The events of a service's test count from its start, as its error does.
    if (kind === 'process' || kind === 'operation') this.#beganAt ??= 0;
    if (kind === 'run') this.#run = event;
    else if (kind === 'config') this.#addPlan(objectOf(event['plan']));
    else if (kind === 'summary') this.#addEnd(event);
    else return this.#addEvent(kind, this.#since(numberOf(event, 'at')), event);
    return true;
  }

  build(): ReportData {
    const originMs = this.#firstDeliveryMs ?? 0;
    const summary = objectOf(this.#end['summary']);
    const { widthMs, used } = this.#axis;
    const shifted = <T extends { readonly atMs: number }>(one: T): T => {
      return { ...one, atMs: one.atMs - originMs };
    };
    const faults = this.#bands.all(listOf(summary['faults']), originMs, this.#lastMs);
    const lanes = [...this.#lanes.values()]
      .map((lane) => lane.build(this.#lastMs, originMs, freezesOf(lane.slot, faults)))
      .sort((a, b) => placeOf(a) - placeOf(b) || a.slot.localeCompare(b.slot, 'en'));
    // The last bucket ends with the run. A later point would lie outside the charts.
    const endOf = (bucket: number): number => Math.min((bucket + 1) * widthMs, this.#lastMs);
    const timesMs = Array.from({ length: used }, (_, at) => endOf(at) - originMs);
    const failed = this.#failure;
    const results = streamsTable(summary);
    const skips = Array.from({ length: used }, (_, at) => this.#skips.get(at) ?? []).flat();
    const gaps = gapsOf(objectOf(this.#plan['origin']));
    const marks = this.#marksWith(skips, gaps).map(shifted);
    const stall = summary['verdict'] === 'stalled' ? this.#stall(summary, lanes, originMs) : null;
    return {
      name: textOf(this.#run['name']),
      driver: textOf(this.#run['driver']) || textOf(summary['driver']),
      seed: numberOrNull(this.#run, 'seed') ?? numberOrNull(summary, 'seed'),
      version: textOf(this.#run['version']),
      servers: serversIn(objectOf(this.#run['server'] ?? summary['server'])),
      streams: results && { results, drawn: this.#drawnStream },
      verdict: failed === null ? textOf(summary['verdict']) || null : 'failed',
      reasons:
        failed === null
          ? [
              ...listOf(this.#end['reasons']).map((reason) => textOf(reason['text'])),
              ...healthLines(summary),
              ...untestedIn(summary),
            ]
          : textOf(failed['text']).split('\n'),
      replay: textOf((failed ?? summary)['replay']),
      fromMs: -originMs,
      toMs: this.#lastMs - originMs,
      timesMs,
      lanes,
      stall,
      // Only one of many streams is drawn, so the nearest fault would be a guess.
      focus: results === null ? focusOf(marks, stall, faults) : null,
      compared: comparedIn(summary),
      faults,
      marks,
      operations: this.#calls.all(originMs),
      trace: this.#trace.rows().map(shifted),
      story: this.#story.build(textOf(failed?.['text']).split('\n'), originMs),
      skips: skips.map(shifted),
      skipList: this.#skipBatches.build(originMs),
      gaps,
    };
  }

  #stall(summary: Json, lanes: readonly Lane[], originMs: number): Stall | null {
    const limits = objectOf(objectOf(this.#plan['expect'])['stallAtMostMs']);
    const measured = {
      ms: numberOrNull(summary, 'stallMs'),
      fromMs: numberOrNull(this.#end, 'stallFromMs'),
      limitMs: numberOrNull(limits, textOf(summary['driver'])),
    };
    const target = numberOrNull(objectOf(summary['origin']), 'last') ?? Infinity;
    return locateStall(measured, this.#pauses.all(originMs, this.#lastMs, target), lanes);
  }

  #marksWith(skips: readonly Skips[], gaps: Gaps): Mark[] {
    const marks = this.#marks.all();
    const isViolated = textOf(objectOf(this.#end['summary'])['verdict']) === 'violated';
    const isPlanned = textOf(objectOf(this.#plan['origin'])['kind']) === 'synthetic';
    if (!isViolated || this.#marks.hasFinding) return marks;
    const found = (isPlanned ? firstUnplanned(skips, gaps) : null) ?? this.#rejected;
    return found === null ? marks : [...marks, found].sort((one, other) => one.atMs - other.atMs);
  }

  /** A run with `streams` records nothing while it waits for a stream that has stalled. */
  #addEnd(event: Json): void {
    this.#end = event;
    if ('streams' in objectOf(event['summary'])) this.#since(numberOf(event, 'at'));
  }

  #addPlan(plan: Json): void {
    this.#plan = plan;
    this.#bands.addPlan(plan, textOf(this.#run['driver']));
  }

  #since(at: number): number {
    this.#beganAt ??= at;
    const ms = Math.max(0, at - this.#beganAt);
    this.#lastMs = Math.max(this.#lastMs, ms);
    this.#axis.at(ms);
    return ms;
  }

  #addEvent(kind: string, atMs: number, event: Json): boolean {
    const slot = textOf(event['slot']);
    this.#trace.add(atMs, event);
    this.#story.add(atMs, event);
    switch (kind) {
      case 'frame':
      case 'log':
      case 'leader':
        return true;
      case 'role':
        this.#laneOf(slot).addRole(atMs, event);
        return true;
      case 'progress':
        this.#drawnStream = textOf(event['stream']);
        this.#laneOf(slot).addProgress(atMs, event);
        this.#pauses.addProgress(atMs, numberOf(event, 'last'));
        return true;
      case 'commit':
        this.#laneOf(slot).addCommit(atMs, event);
        return true;
      case 'apply':
        this.#laneOf(slot).addApply(atMs, event);
        this.#rejected ??= rejectedIn(atMs, slot, event);
        return true;
      case 'exit':
        this.#laneOf(slot).addExit(atMs);
        this.#marks.add(atMs, 'ended', slot, `exited: ${textOf(event['reason'])}`);
        return true;
      case 'member':
        this.#laneOf(slot).addMemberChange(atMs, event);
        this.#marks.add(
          atMs,
          'member',
          slot,
          `${textOf(event['member'])} ${textOf(event['state'])}`,
        );
        return true;
      case 'catchUp':
        this.#marks.add(atMs, 'catchUp', slot, 'receives a snapshot from the leader');
        return true;
      case 'process':
        this.#laneOf(slot).addProcessState(atMs, event);
        if (textOf(event['reason']) === '') return true;
        this.#marks.add(atMs, 'violation', slot, textOf(event['reason']));
        return true;
      case 'operation':
        this.#calls.add(atMs, event);
        return true;
      case 'failure':
        this.#failure = event;
        if (!this.#marks.hasFinding) this.#marks.add(atMs, 'failure', '', 'the test failed');
        return true;
      case 'fault':
        this.#bands.addEvent(atMs, event);
        if (event['fault'] === 'kill' && event['state'] === 'installed')
          this.#lanes.get(slot)?.addKill(atMs);
        return true;
      case 'firstDelivery':
        this.#firstDeliveryMs ??= atMs;
        this.#pauses.start(atMs);
        return true;
      case 'propose':
        this.#addProposal(atMs, slot, event);
        return true;
      case 'rollback':
        this.#skipBatches.addRollback(slot, event);
        return true;
      default:
        return this.#addMark(kind, atMs, slot, event);
    }
  }

  #addMark(kind: string, atMs: number, slot: string, event: Json): boolean {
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
      const text = `leadership transfer to ${slotOf(textOf(event['to']))} ${textOf(event['state'])}`;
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

  #addProposal(atMs: number, slot: string, event: Json): void {
    const [first, last] = [numberOf(event, 'first'), numberOf(event, 'last')];
    const error = objectOf(event['refused']);
    const isRefused = error['code'] !== undefined;
    const what = textOf(event['what']);
    if (isRefused) {
      const text = `${what} ${grouped(first)} to ${grouped(last)} refused: ${textOf(error['code'])}`;
      this.#marks.add(atMs, 'refusal', slot, text);
    }
    if (what === 'messages' || what === 'identity') return;
    this.#skipBatches.addBatch(atMs, slot, event);
    const sequences = isRefused ? 0 : last - first + 1;
    const refused = isRefused ? 1 : 0;
    const skips = { atMs, slot, first, last, batches: 1, sequences, refused };
    this.#skips.add(this.#axis.at(atMs), skips);
  }

  #laneOf(slot: string): LaneBuilder {
    return getOrInsert(this.#lanes, slot, () => new LaneBuilder(slot, this.#axis));
  }
}

function rejectedIn(atMs: number, slot: string, apply: Json): Mark | null {
  if ((numberOrNull(apply, 'mismatched') ?? 0) === 0) return null;
  const last = numberOf(apply, 'last');
  const text = `rejects a committed command that does not follow its last sequence, ${last}`;
  return { atMs, kind: 'violation', slot, text, count: 1 };
}

function freezesOf(name: string, faults: readonly FaultBand[]): Interval[] {
  return faults.flatMap(({ kind, slot, state, fromMs, toMs }) =>
    kind === 'freeze' && slot === name && state === 'installed' && toMs !== null
      ? { fromMs, toMs }
      : [],
  );
}

function focusOf(
  marks: readonly Mark[],
  stall: Stall | null,
  faults: readonly FaultBand[],
): Focus | null {
  const atMs = marks.find(isFinding)?.atMs;
  if (atMs !== undefined) return focusOn('finding', { fromMs: atMs, toMs: atMs }, faults);
  return stall === null ? null : focusOn('stall', stall, faults);
}

function serversIn({ version, upgradeTo, config }: Json): string[] {
  if (typeof version !== 'string') return [];
  const { file, ...lists } = objectOf(config);
  const names = (key: string): string[] => [lists[key] ?? []].flat().map(textOf);
  const changes = {
    replaced: names('replaced'),
    leftOut: names('leftOut'),
    unknown: names('unknown'),
  };
  return serverLines({
    version,
    upgradeTo: textOf(upgradeTo) || null,
    config: typeof file === 'string' ? { file, ...changes } : null,
  });
}

function comparedIn(summary: Json): ReportData['compared'] {
  const equal = numberOrNull(objectOf(summary['messages']), 'ok');
  const replicas = listOf(summary['replicas']).map((replica) => textOf(replica['id']));
  return equal === null ? null : { equal, replicas };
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
