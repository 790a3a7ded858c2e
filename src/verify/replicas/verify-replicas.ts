/**
 * `--replicas`: reads each replica of a stream and compares it with the others. A mirror is also
 * compared with its origin from end to end. That comparison covers every replica where all of them
 * agree. Where they disagree, the origin shows which one is right. With a user of the system
 * account, the servers' own counts are compared as well; some streams allow nothing else.
 */
import { LockstepError, toErrorData } from '../../base/errors.js';
import { JetStreamAccess } from '../../nats/jetstream/access.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { explainInLine } from '../report/explain.js';
import { nextStep } from '../next-step.js';
import { dryRun, SYSTEM_SUBJECT } from '../plan.js';
import { differingParts } from '../record-compare.js';
import { ServerReplicas } from './access.js';
import { countReplicas } from './ask-counts.js';
import type { CountsReport } from './counts.js';
import { compareReplicas, type OriginMessages } from './replicas.js';
import type { ReplicasReport } from './report.js';
import type { VerifyRequest, VerifyTools } from '../request.js';
import { exitOf, worstOf, type VerifyReport, type VerifyResultKind } from '../result.js';
import { Selection } from '../selection.js';
import { describeStream, openSides, type Facts, type Side } from '../resolve-streams.js';
import { dryRunSources, verifySources } from '../sources/sources.js';
import type { StreamFacts } from '../stream-facts.js';
import { verifyMirror } from '../verify.js';

export interface ReplicasOutcome {
  /** The worst result of all reports. */
  readonly result: VerifyResultKind;
  /** Null: the stream is not a mirror. */
  readonly mirror: VerifyReport | null;
  /**
   * Null: the replicas cannot be read, or a mirror has only one, which was compared with its
   * origin.
   */
  readonly replicas: ReplicasReport | null;
  /** Compared by the servers' own counts; null: the servers were not asked. */
  readonly counts: CountsReport | null;
  /** One report for each source, if the stream was compared with its sources. */
  readonly sources?: readonly VerifyReport[];
}

/** Errors: usage, in one line; timeout, if no server answers. */
export async function verifyReplicas(
  request: VerifyRequest,
  tools: VerifyTools,
): Promise<ReplicasOutcome> {
  await using access = await JetStreamAccess.open(request.settings, tools.signal);
  const facts = await describeStream(access.api, request.stream);
  if (!facts.hasSources) return await verifyAgreement(access, facts, request, tools);
  const outcome = await verifyAgreement(access, facts, { ...request, origin: null }, tools);
  if (isPartial(request) || tools.signal.aborted) {
    return {
      ...outcome,
      replicas: withoutSources(outcome.replicas),
      counts: withoutSources(outcome.counts),
    };
  }
  const sources = await verifySources({ ...request, depth: 'full' }, tools);
  return {
    ...outcome,
    sources,
    result: worstOf([outcome, ...sources].map(({ result }) => result)),
  };
}

/** A range of the stream's sequences is no range in its sources. */
function isPartial({ from, to }: VerifyRequest): boolean {
  return from !== null || to !== null;
}

function withoutSources<T extends { readonly next: string }>(report: T | null): T | null {
  return report === null
    ? null
    : { ...report, next: `${report.next} Its sources were not compared.` };
}

async function verifyAgreement(
  access: JetStreamAccess,
  { mirror, servers, config, retention }: StreamFacts,
  request: VerifyRequest,
  tools: VerifyTools,
): Promise<ReplicasOutcome> {
  const isAlone = servers.length < 2 && config['num_replicas'] === 1;
  const isMirror = mirror !== null || request.origin !== null;
  if (request.sysSettings !== null && !isAlone) {
    if (retention === 'limits') throw refusedCounts(request.stream);
    const { stream, sysSettings } = request;
    const counts = await countReplicas(access, stream, sysSettings, tools.signal);
    const report = isMirror ? await wholeMirror(request, tools, request.to) : null;
    return outcomeOf(report, null, counts);
  }
  if (!isMirror) return outcomeOf(null, await runComparison(access, request, tools, null), null);
  const { sides, facts } = await openSides(request, tools.signal);
  await using _ = sides;
  const origin = facts.origin.exists ? originMessages(sides.origin, facts) : null;
  const replicas = isAlone ? null : await runComparison(access, request, tools, origin);
  // If too few replicas were read to compare them, the mirror is still compared with its origin.
  const { from: first = 1, to: last = 0 } = replicas?.coverage ?? {};
  const to = last < first ? request.to : last;
  const report = await wholeMirror(request, tools, to);
  // A busy stream may have removed everything that was read from its replicas. Its current messages
  // are compared instead.
  const isGone = report.coverage.to < report.coverage.from && to !== request.to;
  const latest = isGone ? await wholeMirror(request, tools, request.to) : report;
  return outcomeOf(latest, replicas, null);
}

function outcomeOf(
  mirror: VerifyReport | null,
  replicas: ReplicasReport | null,
  counts: CountsReport | null,
): ReplicasOutcome {
  const beside = [replicas, counts].filter((report) => report !== null);
  const reports = [...(mirror === null ? [] : [mirror]), ...beside];
  const agreement = beside.every((report) => exitOf(report, false) === 0) ? 'agree' : 'open';
  return {
    result: worstOf(reports.map(({ result }) => result)),
    mirror:
      mirror === null
        ? null
        : { ...mirror, next: explainInLine(mirror, () => nextStep(mirror, agreement)) },
    replicas,
    counts,
  };
}

async function wholeMirror(
  request: VerifyRequest,
  tools: VerifyTools,
  to: number | null,
): Promise<VerifyReport> {
  const whole = { ...request, depth: 'full', to, resume: null } as const;
  return (await verifyMirror(whole, tools)).report;
}

function refusedCounts(stream: string): LockstepError {
  const text =
    `--sys-context: does not go with --replicas of ${stream}: they are read, and what servers ` +
    'count says less';
  return new LockstepError('usage', text);
}

async function runComparison(
  access: JetStreamAccess,
  request: VerifyRequest,
  { signal, progress }: VerifyTools,
  origin: OriginMessages | null,
): Promise<ReplicasReport> {
  const { stream, bytesPerSecond, from, to } = request;
  try {
    const asked = { from, to, progress, origin, pause: () => signal.aborted };
    return await compareReplicas(new ServerReplicas({ access, stream, bytesPerSecond }), asked);
  } catch (error) {
    const { code, message } = toErrorData(error);
    throw code === 'originRefused' ? new LockstepError('usage', message) : error;
  }
}

function originMessages({ access, stream }: Side, { mirror }: Facts): OriginMessages {
  const selection = new Selection(mirror.mirror);
  return {
    at: async (seq) => {
      const message = await withRetries(() => access.api.messageAt(stream, seq));
      return selection.selected(message);
    },
    isAlike: (ofOrigin, ofMirror) => {
      const subject = selection.rewrittenBytes(ofOrigin.subject);
      return differingParts(ofOrigin, ofMirror, subject).length === 0;
    },
  };
}

/** Returns the lines of a dry run. It requests descriptions and nothing else. Errors: usage. */
export async function dryRunReplicas(request: VerifyRequest): Promise<string[]> {
  await using access = await JetStreamAccess.open(request.settings);
  const { name, mirror, servers, state, retention, hasSources } = await describeStream(
    access.api,
    request.stream,
  );
  const { apiPrefix } = access.settings;
  const readers = servers.map((server) => {
    return `${apiPrefix}.CONSUMER.CREATE and DELETE.${name}, until one is placed on ${server}`;
  });
  const bytes = state.bytes * servers.length;
  const rate = request.bytesPerSecond;
  const time = rate === null ? '' : `, ${Math.ceil(state.bytes / rate)} s at that rate`;
  const isMirror = mirror !== null || request.origin !== null;
  const full = { ...request, depth: 'full' } as const;
  const ofSources = hasSources && !isPartial(request) ? await dryRunSources(full) : [];
  const ofMirror = isMirror && !hasSources ? await dryRun(full) : ofSources;
  if (request.sysSettings !== null) {
    if (retention === 'limits') throw refusedCounts(name);
    return [
      `${apiPrefix}.STREAM.INFO.${name}, for 10 s at most until all replicas are current`,
      `up to 21 x ${SYSTEM_SUBJECT}, once a second until all servers count the same`,
      ...ofMirror,
    ];
  }
  return [
    `3 x ${apiPrefix}.STREAM.INFO.${name}, and 1 each time that a difference is read again`,
    ...readers,
    `about ${bytes} bytes to be read of ${servers.length} replicas${time}`,
    ...ofMirror,
  ];
}
