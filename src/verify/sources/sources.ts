/** Compares a stream that has `sources` with each of them, and gives each source its own result. */
import { defined, sumOf } from '../../base/collections.js';
import { ruleError, toErrorData } from '../../base/errors.js';
import { JetStreamAccess } from '../../nats/jetstream/access.js';
import { stallAfterMs } from '../backlog.js';
import { reportOf } from '../conclude.js';
import { explainInLine } from '../report/explain.js';
import { nextStepOfSource } from '../next-step.js';
import { objectsOf, SEQUENCES_MAX } from '../objects.js';
import type { VerifyRequest, VerifyTools } from '../request.js';
import {
  accessTo,
  describeStream,
  factsUnlessAbsent,
  openOriginContext,
  type Side,
} from '../resolve-streams.js';
import {
  loadReport,
  type Depth,
  type LoadReport,
  type ObjectFinding,
  type VerifyReport,
} from '../result.js';
import { fetchServerNotes } from '../server-notes.js';
import type { StreamFacts } from '../stream-facts.js';
import { awaitCatchUp } from './catch-up.js';
import { compareInFull } from './full-pass.js';
import { SourceCheck } from './source-check.js';
import { sourcesOf, type Source } from './source-config.js';
import { compareState, RECENT_SEQUENCES, STATE_CLAIM } from './state-check.js';
import { Target } from './target.js';

/**
 * Returns one report for each source. Errors: usage, in one line; timeout and originRefused of the
 * stream itself; interrupted.
 */
export async function verifySources(
  request: VerifyRequest,
  tools: VerifyTools,
): Promise<VerifyReport[]> {
  const { stream, depth, bytesPerSecond, sysSettings } = request;
  await using access = await JetStreamAccess.open(request.settings, tools.signal);
  // The target is described first, so that each source then ends at or above its last copy.
  const first = await describeStream(access.api, stream);
  // Within one answer, a source's position can be ahead of the stream's last sequence. The messages
  // in between would look lost, so the end of the reading comes from a later answer.
  const facts =
    depth === 'full'
      ? { ...(await describeStream(access.api, stream)), sourceStates: first.sourceStates }
      : first;
  const sources = chooseSources(facts, request);
  await using context = await openOriginContext(request, tools.signal);
  const target = new Target({ access, stream }, facts, bytesPerSecond, tools.clock);
  const checks = sources.map(
    (source) => new SourceCheck(source, sideOf(source, access, context), target, tools.hasher),
  );
  await Promise.all(checks.map((check) => check.attempt(() => check.describe())));

  await (depth === 'full' ? compareInFull(target, checks, tools) : compareState(target, checks));
  for (const check of checks) check.reached = (check.pending.nextIn(0) ?? check.reached + 1) - 1;
  const comparedTo = checks.map(({ reached }) => reached);
  await awaitCatchUp(
    target,
    checks,
    tools.stallAfterMs ?? stallAfterMs(access.serverVersion),
    tools.signal,
  );

  const objects: (readonly ObjectFinding[])[] = [];
  for (const check of checks) {
    objects.push(await listObjects(check));
    if (sysSettings === null || check.failure !== null) continue;
    const sides = { origin: check.side, mirror: target.side };
    for (const note of await fetchServerNotes(sysSettings, sides, check)) check.notes.push(note);
  }
  const apis = new Set([access.api, ...checks.map(({ side }) => side.access.api)]);
  const load = loadReport(
    target.readOptions.load,
    sumOf([...apis], ({ calls }) => calls),
  );
  return checks.map((check, at) =>
    sourceReport(check, { depth, to: comparedTo[at]!, objects: objects[at]!, load }),
  );
}

/** Returns the lines of a dry run. It requests descriptions and nothing else. Errors: usage. */
export async function dryRunSources(request: VerifyRequest): Promise<string[]> {
  await using access = await JetStreamAccess.open(request.settings);
  const facts = await describeStream(access.api, request.stream);
  const sources = chooseSources(facts, request);
  await using context = await openOriginContext(request, undefined);
  const target = { access, stream: request.stream };
  const sides = sources.map((source) => sideOf(source, access, context));
  const call = (side: Side, verb: string): string =>
    `${side.access.api.prefix}.${verb}.${side.stream}`;
  if (request.depth !== 'full') {
    return [
      ...[target, ...sides].map((side) => `2 x ${call(side, 'STREAM.INFO')}`),
      ...sides.map((side) => `1 x ${call(side, 'STREAM.MSG.GET')} for each filter`),
      `${sides.length} x ${call(target, 'STREAM.MSG.GET')}`,
      `the last ${RECENT_SEQUENCES} headers of ${facts.name}, if its server reports no positions`,
    ];
  }
  let bytes = facts.state.bytes;
  for (const side of sides) bytes += (await factsUnlessAbsent(side)).state.bytes;
  const rate = request.bytesPerSecond;
  const time = rate === null ? '' : `, ${Math.ceil(bytes / rate)} s at most at that rate`;
  return [
    ...[target, ...sides].map(
      (side) => `1 x ${call(side, 'CONSUMER.CREATE')} and its deletion, to read it`,
    ),
    `about ${bytes} bytes to be read${time}`,
  ];
}

function chooseSources(facts: StreamFacts, { origin, originSettings }: VerifyRequest): Source[] {
  const sources = sourcesOf(facts, origin);
  if (originSettings === null || sources.length === 1) return sources;
  const text = `${facts.name} has ${sources.length} sources: name the one there with --origin`;
  throw ruleError('--origin-context', text);
}

function sideOf(
  { mirror }: Source,
  access: JetStreamAccess,
  context: JetStreamAccess | null,
): Side {
  return { access: context ?? accessTo(mirror, access), stream: mirror.name };
}

/** Names the objects of an object store. If this fails, the result still stands. */
async function listObjects(check: SourceCheck): Promise<readonly ObjectFinding[]> {
  const { side, target, comparison, notes, isActive } = check;
  if (!isActive) return [];
  const reads = {
    sides: { origin: side, mirror: target.side },
    facts: check,
    ...target.readOptions,
    pause: () => false,
  };
  try {
    // Findings have the source's sequences, so only messages that it still holds can be looked up.
    const { objects, hasMore } = await objectsOf(reads, comparison, [
      'missing',
      'changed',
      'duplicate',
    ]);
    if (hasMore) notes.push(`objects are those of the first ${SEQUENCES_MAX} sequences`);
    return objects;
  } catch (error) {
    notes.push(`objects are not listed: ${toErrorData(error).message}`);
    return [];
  }
}

interface Reported {
  readonly depth: Depth;
  readonly to: number;
  readonly objects: readonly ObjectFinding[];
  readonly load: LoadReport;
}

function sourceReport(check: SourceCheck, { depth, to, objects, load }: Reported): VerifyReport {
  const { origin, comparison, backlog, failure, source, mirror } = check;
  const facts = { origin, mirror: copiesOf(check) };
  const isFull = depth === 'full';
  const last = isFull ? to : check.reached;
  const counters = check.sumsCounters
    ? [`${mirror.name} adds up counters: values are not compared`]
    : [];
  const report = reportOf({
    start: facts,
    end: facts,
    comparison,
    ended: failure,
    objects,
    backlog,
    load,
    notes: [...counters, ...check.notes],
    reading: {
      depth,
      from: isFull ? 1 : Math.max(1, last),
      to: last,
      reached: last,
      sample: null,
      resumedAt: null,
      servers: [[], []],
    },
  });
  const identity = defined({ api: source.mirror.externalApi ?? undefined, filter: source.label });
  return {
    ...report,
    gathers: true,
    origin: { ...report.origin, ...identity },
    coverage:
      isFull || !check.isActive
        ? report.coverage
        : { ...report.coverage, sampled: comparison.compared, claim: STATE_CLAIM },
    next: explainInLine(report, () => nextStepOfSource(report, origin)),
  };
}

/** Describes the copies that were read as if they were a mirror of the source. */
function copiesOf({ mirror, held, status }: SourceCheck): StreamFacts {
  const { count, first, last, since } = held;
  const state = {
    ...mirror.state,
    messages: count,
    first_seq: first,
    last_seq: last,
    num_deleted: count === 0 ? 0 : last - first + 1 - count,
    first_ts:
      count === 0 ? mirror.state.first_ts : new Date(Number(since / 1_000_000n) + 1).toISOString(),
  };
  return { ...mirror, state, reported: { lag: status.lag, error: status.error } };
}
