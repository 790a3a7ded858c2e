/** Recommends the operator's next step: one or two sentences at the end of each result. */
import { listed } from '../base/text.js';
import type { DifferenceKind, Explanation } from './findings.js';
import type { Disagreement, ReplicasReport } from './replicas/report.js';
import type { VerifyReport } from './result.js';
import type { StreamFacts } from './stream-facts.js';

const RECREATE = 'delete it and create it again with the same configuration';

type Concluded = Omit<VerifyReport, 'next'>;

/** Whether a mirror's replicas agree; null: they were not compared. */
type Agreement = 'agree' | 'open' | null;

/** For a mirror compared with its origin. */
export function nextStep(report: Concluded, replicas: Agreement = null): string {
  const { result, origin, mirror, coverage, backlog } = report;
  switch (result) {
    case 'identical': {
      if (!isWhole(report)) return `Compare the other sequences before you promote ${mirror.name}.`;
      const waits =
        backlog.status === 'keeps up' ? ` once ${origin.name} receives no more messages` : '';
      return safeStep(report, replicas, waits);
    }
    case 'no difference seen':
      return coverage.depth === 'full'
        ? `Compare the subjects yourself before you promote ${mirror.name}.`
        : `Before you promote ${mirror.name}, compare every message: --depth full.`;
    case 'explained':
      return explainedStep(report, replicas);
    case 'different':
      return report.promoted === true && origin.exists
        ? ownStep(report)
        : differentStep(report, replicas);
    case 'behind':
      return report.promoted === true ? ownStep(report) : behindStep(report);
    case 'inconclusive':
      return report.unknown.length > 0
        ? `Before you promote ${mirror.name}, check whether its consumers need the unknown messages.`
        : `Do not promote ${mirror.name} on this result: run it again once the cause is gone.`;
  }
}

/** A promoted stream is in use, so it must not be deleted. */
function ownStep({ origin, mirror }: Concluded): string {
  const { name } = mirror;
  return `Keep ${name}: it is no longer a mirror. Publish to it what it lacks of ${origin.name}.`;
}

function safeStep({ mirror, replicas }: Concluded, agreement: Agreement, waits = ''): string {
  if (agreement === 'open') return `Before you promote ${mirror.name}, repair its replicas.`;
  const isLeaderAlone = agreement === null && replicas.mirror.length > 1;
  const followers = isLeaderAlone ? '; --replicas checks its followers too' : '';
  return `${mirror.name} is safe to promote${waits}${followers}.`;
}

/** Whether `--from` and `--to` left out nothing of the mirror. */
function isWhole({ coverage, origin, mirror }: Concluded): boolean {
  const first = Math.max(1, Math.min(origin.state.first_seq, mirror.state.first_seq));
  return coverage.from <= first && coverage.to >= mirror.state.last_seq;
}

/**
 * How to replace a mirror. A new one lacks what its origin removed, and a sample may have missed
 * such messages.
 */
function recreateStep(report: Concluded): string {
  const { coverage, explained, mirror } = report;
  const isCopy =
    coverage.depth === 'full' &&
    isWhole(report) &&
    !has(explained, 'kept') &&
    !has(report.differences, 'changed');
  return isCopy ? RECREATE : `save what only ${mirror.name} holds, then ${RECREATE}`;
}

/** Explanations under which the mirror lacks nothing and holds nothing extra. */
const HARMLESS: readonly Explanation[] = ['settled', 'tailGap'];

/** For a stream with sources, compared with one of them. */
export function nextStepOfSource(report: Concluded, source: StreamFacts): string {
  const { result, origin, mirror, coverage, unknown, backlog } = report;
  const isFull = coverage.depth === 'full';
  switch (result) {
    case 'identical':
    case 'no difference seen':
    case 'explained':
      return isFull
        ? `Nothing to do: ${mirror.name} has copied what it should from ${origin.name}.`
        : 'To find lost messages, compare all of them: --depth full.';
    case 'different':
      return sourceDifferentStep(report, source);
    case 'behind':
      return sourceBehindStep(report);
    case 'inconclusive':
      if (unknown.length > 0)
        return `Check whether the consumers of ${mirror.name} received the unknown messages.`;
      if (backlog.watchedMs === null)
        return `Check that ${origin.name} is reachable, and run it again.`;
      return isFull
        ? `Check whether the consumers of ${mirror.name} receive the messages of ${origin.name}.`
        : 'Compare all messages: --depth full.';
  }
}

function sourceDifferentStep(report: Concluded, source: StreamFacts): string {
  const { origin, mirror, differences } = report;
  if (!origin.exists) return `Keep ${mirror.name}: it may hold the only copy of ${origin.name}.`;
  // The server finds its position by the name and the filter in the headers of stored messages.
  if (mayBeRecreated(report) || differsFromStart(report)) {
    return (
      `${origin.name} may have been recreated. From 2.15 on, the server notices that by itself. ` +
      `Otherwise edit the source in ${mirror.name}: start at sequence 1, with a different filter ` +
      'that selects the same messages. Removing and adding it keeps the old position.'
    );
  }
  const republish = `The server does not copy a message again. ${republishStep(source)}`;
  const remove = `Delete the second copies that the note lists (nats stream rmm ${mirror.name} SEQ).`;
  const steps = differences.map(({ kind }) => (kind === 'duplicate' ? remove : republish));
  return [...new Set(steps)].join(' ');
}

/** A chunk that is published again corrupts its object, and an old revision replaces a newer one. */
function republishStep({ name: own, mirror, config }: StreamFacts): string {
  const name = mirror?.name ?? own;
  if (name.startsWith('OBJ_')) return `Put each affected object into ${name} again, as a whole.`;
  if (name.startsWith('KV_')) {
    return (
      `In ${name}, put the current value of each affected key again, or delete the key again. ` +
      'A lost revision is reported for as long as it is in the history.'
    );
  }
  const publish = `Publish each one to ${name} again, without its Nats-Msg-Id`;
  const twice = `consumers of ${name} then see it twice.`;
  return mirror === null && config['deny_delete'] !== true
    ? `${publish}, and delete the original; ${twice}`
    : `${publish}; ${twice} The original is reported for as long as ${own} holds it.`;
}

function sourceBehindStep({ backlog, origin, mirror, replicas }: Concluded): string {
  const { name } = mirror;
  if (backlog.status === 'stopped: sealed')
    return `${name} is sealed and accepts no more messages.`;
  if (backlog.status !== 'stopped') return `Wait until ${name} has caught up, and run it again.`;
  const [where = 'its server'] = replicas.mirror;
  return `Check the log of ${where}, whether ${name} can reach ${origin.name}, and whether its limits refuse the next message.`;
}

function explainedStep(report: Concluded, replicas: Agreement): string {
  const { explained, origin, mirror, coverage } = report;
  const isHarmless = explained.every(({ kind }) => HARMLESS.includes(kind));
  if (coverage.depth === 'full' && isHarmless && isWhole(report)) {
    return safeStep(report, replicas);
  }
  const whole = coverage.depth === 'full' ? '' : ', and compare all of it first: --depth full';
  return has(explained, 'kept')
    ? `If you promote ${mirror.name}, messages that ${origin.name} removed are back${whole}.`
    : `Promote ${mirror.name} if you do not need the explained messages${whole}.`;
}

function differentStep(report: Concluded, agreement: Agreement): string {
  const { origin, mirror, replicas } = report;
  if (!origin.exists) {
    return `Keep ${mirror.name}: it may be the only copy. Restore ${origin.name}, or promote it.`;
  }
  // A recreated mirror would copy the younger origin, and the older messages would be lost.
  if (mayBeRecreated(report)) {
    return (
      `Keep ${mirror.name}: ${origin.name} may not be the stream that it copied. Save what only ` +
      `${mirror.name} holds, then ${RECREATE}.`
    );
  }
  const others =
    replicas.mirror.length > 1 && agreement !== 'agree'
      ? ' If --replicas finds a healthy replica, let that one lead.'
      : '';
  const again = recreateStep(report);
  return `Do not promote ${mirror.name}. A mirror does not heal by itself: ${again}.${others}`;
}

/** An origin that was recreated ends too early, or is younger than the messages that differ. */
function mayBeRecreated({ differences, origin, mirror }: Concluded): boolean {
  const isYounger = Date.parse(origin.created) > Date.parse(mirror.state.first_ts);
  return has(differences, 'beyond') || (isYounger && has(differences, 'changed'));
}

/** A copy of a source has the time of another clock, so its age alone does not show a recreation. */
function differsFromStart({ differences, origin, mirror, coverage }: Concluded): boolean {
  const first = Math.max(coverage.from, origin.state.first_seq, mirror.state.first_seq);
  const changed = differences.find(({ kind }) => kind === 'changed');
  return changed !== undefined && (changed.first <= first || changed.count === coverage.compared);
}

function behindStep(report: Concluded): string {
  const { backlog, origin, mirror, replicas } = report;
  switch (backlog.status) {
    case 'stopped: sealed':
      return `${mirror.name} is sealed and accepts no more messages: ${recreateStep(report)}.`;
    case 'stopped': {
      const [where = 'its server'] = replicas.mirror;
      // Upstream: stream.go, retryMaximum.
      return (
        `Do not promote ${mirror.name}. If ${origin.name} was away, it may go on within two ` +
        `minutes; if not, look at the log of ${where}, and whether it may reach ${origin.name}.`
      );
    }
    default:
      return `Do not promote ${mirror.name} yet: wait until it has caught up.`;
  }
}

function has(
  found: readonly { readonly kind: DifferenceKind | Explanation }[],
  kind: DifferenceKind | Explanation,
): boolean {
  return found.some((each) => each.kind === kind);
}

/** For replicas compared with each other. */
export function nextStepOfReplicas(report: Omit<ReplicasReport, 'next'>): string {
  const { result, stream, replicas, differences } = report;
  switch (result) {
    case 'identical':
    case 'explained':
      return `Any replica of ${stream.name} may lead.`;
    case 'different':
      return soundStep(report) ?? outlierStep(report);
    case 'inconclusive': {
      const names = Object.keys(replicas).filter((server) => {
        return !replicas[server]!.current || replicas[server]!.reason !== null;
      });
      if (differences.length > 0) return outlierStep(report);
      if (names.length > 0) return `Look at ${listed(names)}, and run it again.`;
      return `Run it again, if possible while nothing is published to ${stream.name}.`;
    }
  }
}

/**
 * For a mirror of which only a minority of replicas holds what the origin holds: the majority must
 * not replace them. Null: this is not so, or the origin does not show it.
 */
function soundStep({
  stream: { name },
  replicas,
  against_origin: all,
}: Pick<ReplicasReport, 'stream' | 'replicas' | 'against_origin'>): string | null {
  const asked = all.filter((each) => each.held_by_origin);
  const servers = Object.keys(replicas);
  const sound = servers.filter((server) =>
    asked.every((each) => each.like_origin.includes(server)),
  );
  const [first] = sound;
  if (first === undefined || 2 * sound.length > servers.length) return null;
  return (
    `Let ${first} lead: it holds what the origin holds. Back ${name} up, then have it copied ` +
    'again from there (nats stream edit --replicas 1 and back).'
  );
}

/** Replicas that differ, and which of them agree. */
interface Disagreeing {
  readonly stream: { readonly name: string };
  readonly replicas: Readonly<Record<string, { readonly leader: boolean }>>;
  readonly differences: readonly Parties[];
}

type Parties = Pick<Disagreement, 'holding' | 'lacking'>;

/** Recommends to copy again the replicas that differ from a majority of all replicas. */
export function outlierStep({ stream, replicas, differences }: Disagreeing): string {
  const count = Object.keys(replicas).length;
  const outliers = new Set<string>();
  let isOnlyThere = false;
  for (const difference of differences) {
    const parties = [...difference.holding, difference.lacking];
    const most = parties.find((party) => 2 * party.length > count);
    if (most === undefined) {
      return `No majority holds the same: back up ${stream.name} before any server is restarted.`;
    }
    isOnlyThere ||= most === difference.lacking;
    for (const server of parties.flat()) if (!most.includes(server)) outliers.add(server);
  }
  const names = [...outliers].sort();
  const leads = names.some((server) => replicas[server]?.leader === true);
  const steps = [
    ...(isOnlyThere ? ['save the messages that no other replica holds'] : []),
    ...(leads ? ['let another replica lead'] : []),
    `have ${stream.name} copied again from the others`,
  ];
  // When a stream is reduced to one replica, the servers keep the leader. The steps above make sure
  // that the leader is sound.
  return (
    `Look at ${listed(names)}: ${steps.join(', then ')} (nats stream cluster peer-remove; ` +
    'without a spare server, back it up, then nats stream edit --replicas 1 and back).'
  );
}
