/** `lockstep verify`: compares a mirror with its origin. */
import { randomInt } from 'node:crypto';
import { LockstepError, ruleError, toErrorData, usageError } from '../../base/errors.js';
import { loadHasher, type Hasher } from '../../base/hasher.js';
import { parseCount, parsePositiveDuration, parseSize } from '../../base/units.js';
import { checkWritable } from '../../io/output-file.js';
import { passes } from '../../io/waits.js';
import { resolveSettings, settingsOfContext, type Settings } from '../../nats/connect/settings.js';
import {
  formatVerify,
  nagiosExit,
  unknown,
  type Verification,
  type VerifyFormat,
} from '../../verify/report/formats.js';
import { verifyJunit } from '../../verify/report/junit.js';
import { jsonLine } from '../../base/text.js';
import { STANDARD_INPUT } from '../../io/source.js';
import { isStreamName } from '../../nats/connect/subjects.js';
import { dryRun, permissions } from '../../verify/plan.js';
import { exitOf, worstOf, type Depth, type VerifyReport } from '../../verify/result.js';
import type { ResumeToken } from '../../verify/resume.js';
import { dryRunReplicas, verifyReplicas } from '../../verify/replicas/verify-replicas.js';
import type { VerifyRequest, VerifyTools } from '../../verify/request.js';
import { dryRunSources, verifySources } from '../../verify/sources/sources.js';
import { verifyMirror } from '../../verify/verify.js';
import { NAGIOS_UNKNOWN } from '../exit-codes.js';
import { refuseGiven } from '../flag-rules.js';
import { checkedJunitFile, junitFile, type JunitFlags } from '../junit-file.js';
import { statusStream, type OutputFlags } from '../output-flags.js';
import { keepToken, removeToken, tokenIn } from './resume-file.js';
import { Signals } from '../signals.js';
import type { ConnectionFlags } from '../connection-flags.js';
import { connectionOf } from '../connection-options.js';
import { VerifyProgressLine } from './progress.js';

export interface VerifyFlags extends ConnectionFlags, OutputFlags, JunitFlags {
  /** natscli's name for --user-seed. This command does not need it for anything else. */
  readonly seed?: string;
  readonly origin?: string;
  readonly originContext?: string;
  readonly sysContext?: string;
  readonly depth: Depth;
  /** False: the depth was not given, so it is the default. */
  readonly hasDepth: boolean;
  readonly replicas?: boolean;
  readonly from?: string;
  readonly to?: string;
  readonly rate: string;
  readonly resume?: string;
  readonly format: VerifyFormat;
  readonly strict?: boolean;
  readonly watch?: string;
  readonly dryRun?: boolean;
  readonly permissions?: boolean;
}

export async function verify(stream: string, flags: VerifyFlags): Promise<number> {
  try {
    if (flags.replicas === true) refuseBeside(flags);
    return await runVerify(stream, flags);
  } catch (error) {
    const { message } = toErrorData(error);
    process.stdout.write(unknown(flags.format, stream, message));
    if (flags.format !== 'nagios') throw error;
    return NAGIOS_UNKNOWN;
  }
}

async function runVerify(stream: string, flags: VerifyFlags): Promise<number> {
  refuseIdle(flags);
  const request = requestOf(stream, flags);
  if (flags.permissions === true)
    return print(permissionLines(request, flags.replicas !== true || flags.origin !== undefined));
  if (flags.dryRun === true) {
    if (flags.replicas === true) return print(await dryRunReplicas(request));
    return print(
      await dryRun(request).catch(
        orSources(flags, (depth) => dryRunSources({ ...request, depth })),
      ),
    );
  }
  if (flags.resume === STANDARD_INPUT) {
    const text = '--resume: name a file: where the comparison ends is written to it';
    throw new LockstepError('usage', text);
  }
  // Checked before the reading, which may take hours.
  if (flags.resume !== undefined) checkWritable('--resume', flags.resume);
  junitFile(flags, { resume: flags.resume });
  const hasher = await loadHasher();
  const everyMs = flags.watch === undefined ? null : parsePositiveDuration('--watch', flags.watch);
  using signals = new Signals();
  const { asked } = signals;
  let code = await once(request, flags, hasher, asked);
  while (everyMs !== null && (await passes(everyMs, asked))) {
    const again = { ...request, resume: null };
    try {
      code = await once(again, flags, hasher, asked);
    } catch (error) {
      // The request worked in the first round, so this error may be temporary.
      code = exitCodeOf('inconclusive', flags);
      printUnknown(again, flags, `inconclusive: ${toErrorData(error).message}`);
    }
  }
  return code;
}

function exitCodeOf(
  result: VerifyReport['result'],
  { format, strict = false }: VerifyFlags,
): number {
  return format === 'nagios' ? nagiosExit({ result }, strict) : exitOf({ result }, strict);
}

async function once(
  request: VerifyRequest,
  flags: VerifyFlags,
  hasher: Hasher,
  signal: AbortSignal,
): Promise<number> {
  const { format, strict = false, resume } = flags;
  const startedMs = performance.now();
  const report = (result: VerifyReport['result'], text: string): void => {
    const seconds = (performance.now() - startedMs) / 1_000;
    const isFine = exitOf({ result }, strict) === 0;
    using file = checkedJunitFile(flags);
    file?.write(verifyJunit({ stream: request.stream, result, isFine, text, seconds }));
  };
  try {
    const { report: found, token = null } = await runComparison(request, flags, { hasher, signal });
    process.stdout.write(shown(formatVerify(found, format, strict), flags));
    if (token !== null) keepToken(token, resume);
    else if (request.resume !== null) removeToken(resume!);
    report(found.result, formatVerify(found, 'text', strict));
    return exitCodeOf(found.result, flags);
  } catch (error) {
    const { code, message } = toErrorData(error);
    // An error of the server proves nothing about the mirror.
    if (code !== 'timeout' && code !== 'originRefused' && code !== 'interrupted') throw error;
    printUnknown(request, flags, `inconclusive: ${message}`);
    report('inconclusive', `inconclusive: ${message}`);
    return exitCodeOf('inconclusive', flags);
  }
}

/** Prints why there is no result, in the place where readers of the format expect it. */
function printUnknown({ stream }: VerifyRequest, flags: VerifyFlags, problem: string): void {
  const { format, watch } = flags;
  process.stdout.write(unknown(format, stream, problem));
  const when = watch === undefined ? '' : `${new Date().toISOString()} `;
  if (format !== 'nagios') process.stderr.write(`lockstep: ${when}${problem}\n`);
}

/**
 * With --quiet only the first line of the text is printed, which is the result. Other formats are
 * not shortened. With --watch each result gets a timestamp.
 */
function shown(text: string, { quiet, format, watch }: VerifyFlags): string {
  const isBrief = quiet === true && format === 'text';
  const whole = isBrief ? text.slice(0, text.indexOf('\n') + 1) : text;
  if (watch === undefined) return whole;
  const at = new Date().toISOString();
  if (format === 'json') return jsonLine({ at, ...(JSON.parse(whole) as object) });
  if (format !== 'text') return whole;
  return `${at} ${whole}${isBrief ? '' : '\n'}`;
}

/** Runs the comparison that suits the flags and the stream, and shows its progress. */
async function runComparison(
  request: VerifyRequest,
  flags: VerifyFlags,
  given: Pick<VerifyTools, 'hasher' | 'signal'>,
): Promise<{ readonly report: Verification; readonly token?: ResumeToken | null }> {
  using line = new VerifyProgressLine(statusStream(flags));
  const tools = { ...given, clock: Date.now, seed: randomInt(2 ** 32), progress: line.update };
  if (flags.replicas === true) return { report: await verifyReplicas(request, tools) };
  return await verifyMirror(request, tools).catch(
    orSources(flags, async (depth) => {
      const sources = await verifySources({ ...request, depth }, tools);
      return { report: { result: worstOf(sources.map(({ result }) => result)), sources } };
    }),
  );
}

function print(lines: readonly string[]): number {
  process.stdout.write(`${lines.join('\n')}\n`);
  return 0;
}

function permissionLines(request: VerifyRequest, withOrigin: boolean): string[] {
  const { stream, origin, settings, originSettings, sysSettings } = request;
  return permissions(stream, origin, withOrigin, sysSettings !== null, {
    mirror: settings.apiPrefix,
    origin: (originSettings ?? settings).apiPrefix,
    inbox: settings.inboxPrefix ?? '_INBOX',
  });
}

/** Errors: usage, naming the flag. */
function refuseBeside(flags: VerifyFlags): void {
  refuseDepth(flags, '--replicas, which reads everything');
  const rule = ': does not go with --replicas; --from continues where it ended';
  refuseGiven({ '--resume': flags.resume }, rule);
}

function refuseDepth({ depth, hasDepth }: VerifyFlags, other: string): void {
  if (!hasDepth || depth === 'full') return;
  throw ruleError('--depth', `${depth} does not go with ${other}`);
}

/** Runs another comparison instead if the stream has sources. */
function orSources<T>(flags: VerifyFlags, compare: (depth: Depth) => Promise<T>) {
  return async (error: unknown): Promise<T> => {
    if (toErrorData(error).detail?.['hasSources'] !== true) throw error;
    if (flags.depth === 'sample')
      refuseDepth(flags, 'a stream that has sources: use state or full');
    // Each source has its own sequences.
    const ranges = { '--from': flags.from, '--to': flags.to, '--resume': flags.resume };
    refuseGiven(ranges, ': does not go with a stream that has sources');
    return await compare(flags.hasDepth ? flags.depth : 'full');
  };
}

/** Refuses comparison flags if nothing is compared. Errors: usage, naming the flag. */
function refuseIdle(flags: VerifyFlags): void {
  const { permissions, dryRun, watch, resume, strict } = flags;
  if (permissions !== true && dryRun !== true) return;
  const beside = permissions === true ? '--permissions' : '--dry-run';
  const rule = `: does not go with ${beside}, which compares nothing`;
  refuseGiven({ '--watch': watch, '--resume': resume, '--strict': strict }, rule);
  if (permissions === true) refuseGiven({ '--dry-run': dryRun }, rule);
}

/** Errors: usage, naming the flag. */
function requestOf(stream: string, flags: VerifyFlags): VerifyRequest {
  const { origin = null, depth } = flags;
  for (const [where, name] of Object.entries({ stream, '--origin': origin })) {
    if (name !== null && !isStreamName(name)) throw usageError(where, name, 'a name of a stream');
  }
  const rate = parseSize('--rate', flags.rate.replace(/\/s$/, ''));
  const [from, to] = [seqOf('--from', flags.from), seqOf('--to', flags.to)];
  if (from !== null && to !== null && from > to) {
    throw new LockstepError('usage', `--from: ${from} lies above --to, ${to}`);
  }
  if (flags.resume !== undefined && depth !== 'full') {
    throw new LockstepError('usage', '--resume: only --depth full can be resumed');
  }
  const { userSeed = flags.seed } = flags;
  const reached = userSeed === undefined ? flags : { ...flags, userSeed };
  return {
    stream,
    origin,
    depth,
    from,
    to,
    settings: resolveSettings(connectionOf(reached, process.env), process.env),
    originSettings: settingsOf(flags.originContext, flags),
    sysSettings: settingsOf(flags.sysContext, flags),
    bytesPerSecond: rate === 0 ? null : rate,
    resume: tokenIn(flags),
  };
}

/** Uses only the context: flags and environment belong to the mirror's connection. */
function settingsOf(context: string | undefined, { timeout }: VerifyFlags): Settings | null {
  if (context === undefined) return null;
  const timeoutMs = timeout === undefined ? undefined : parsePositiveDuration('--timeout', timeout);
  return settingsOfContext(context, process.env, timeoutMs);
}

function seqOf(where: string, text: string | undefined): number | null {
  return text === undefined ? null : parseCount(where, text, { min: 1 });
}
