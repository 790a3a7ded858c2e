/**
 * Compares the replicas of a stream by the counts of their own servers. The replicas of a work
 * queue or an interest stream cannot be read. Servers never count at the same moment, so each one
 * is also compared with what the others had counted some time before: the first sequence, the last
 * sequence and the number of removed messages only rise.
 */
import { decideOn, type Evidence } from '../../base/decision.js';
import { duration, listed } from '../../base/text.js';
import { explainInLine } from '../report/explain.js';
import { outlierStep } from '../next-step.js';
import { countsOf } from '../server-notes.js';
import type { StateFacts } from '../stream-facts.js';
import { unnamed, type ReplicatedStream } from './facts.js';

/** The count of each server, all requested at once. */
export interface CountSample {
  readonly atMs: number;
  readonly states: ReadonlyMap<string, StateFacts>;
}

export interface CountedReplica {
  readonly leader: boolean;
  readonly current: boolean;
  /** Null: the server did not answer. */
  readonly state: StateFacts | null;
}

export interface CountsReport {
  readonly schema: 1;
  readonly result: 'no difference seen' | 'different' | 'inconclusive';
  /** The reason for the result; null if no difference was seen. */
  readonly reason: string | null;
  /** What had to be examined for this result, and what was. */
  readonly evidence: readonly Evidence[];
  readonly stream: { readonly name: string; readonly created: string };
  /** By server name. */
  readonly replicas: Readonly<Record<string, CountedReplica>>;
  readonly looks: number;
  /** Milliseconds from the first look to the last. */
  readonly watchedMs: number;
  /** The conclusion in words, and the limits of a comparison by counts. */
  readonly claim: string;
  /** The recommended next step, in one or two sentences. */
  readonly next: string;
}

/** Every current replica must reach within this time what another current replica has. */
const APART_MS = 10_000;
const WATCHED_MAX_MS = 20_000;

const UNSEEN = 'counts do not show the content of messages';

/**
 * Whether the looks so far suffice.
 *
 * @param looks  one or more, in order of time
 */
export function isCounted(stream: ReplicatedStream, looks: readonly CountSample[]): boolean {
  const last = looks.at(-1)!;
  const online = stream.replicas.filter(({ isOffline }) => !isOffline);
  const servers = online.map(({ server }) => server);
  if (servers.every((server) => last.states.has(server)) && isAlike(last, servers)) return true;
  return last.atMs - looks[0]!.atMs >= WATCHED_MAX_MS || lateIn(stream, looks).length > 0;
}

/** @param looks  one or more, in order of time; the last one decides if all counts match */
export function concludeCounts(
  stream: ReplicatedStream,
  looks: readonly CountSample[],
): CountsReport {
  const last = looks.at(-1)!;
  const watchedMs = Math.round(last.atMs - looks[0]!.atMs);
  const replicas = Object.fromEntries(
    stream.replicas.map(({ server, isLeader, isCurrent }) => [
      server,
      { leader: isLeader, current: isCurrent, state: last.states.get(server) ?? null },
    ]),
  );
  const { name, createdText: created } = stream.facts;
  const watched = { looks: looks.length, watchedMs };
  const late = lateIn(stream, looks);
  const { outcome, evidence } = decideOn([
    {
      unit: 'replicas',
      required: Math.max(stream.configured, stream.replicas.length),
      examined: confirmedIn(stream, looks).length,
      violations: late.length,
    },
  ]);
  const report = { schema: 1 as const, evidence, stream: { name, created }, replicas, ...watched };
  if (outcome === 'failed') {
    const copies = [...last.states].map(([server, state]) => ({ server, state }));
    const holding = groupsIn(last, late);
    const had = `what the others had ${duration(APART_MS)} before`;
    return {
      ...report,
      result: 'different',
      reason: explainInLine(report, () => countsOf(copies).join('; ')),
      claim: `${listed(late)} did not reach ${had}; ${UNSEEN}`,
      next: explainInLine(report, () =>
        outlierStep({ ...report, differences: [{ holding, lacking: [] }] }),
      ),
    };
  }
  if (outcome === 'undecided') {
    return {
      ...report,
      result: 'inconclusive',
      reason: explainInLine(report, () => doubtsOf(stream, looks).join('; ')),
      claim: `no lasting difference was seen; ${UNSEEN}`,
      next: 'Run it again when all servers are up and fewer messages come and go.',
    };
  }
  const servers = Object.keys(replicas);
  const seen = isAlike(last, servers)
    ? `${listed(servers)} count the same`
    : `each of ${listed(servers)} reached what the others had ${duration(APART_MS)} before`;
  return {
    ...report,
    result: 'no difference seen',
    reason: null,
    claim: `${seen}; ${UNSEEN}`,
    next: `As far as counts show, any replica of ${name} may lead.`,
  };
}

/** Numbers that only rise, on every replica. */
function progressOf({ first_seq, last_seq, messages }: StateFacts): readonly number[] {
  return [first_seq, last_seq, last_seq - messages];
}

function isAlike({ states }: CountSample, servers: readonly string[]): boolean {
  const texts = servers.map((server) => {
    const state = states.get(server);
    return state === undefined ? '' : [...progressOf(state), state.bytes].join();
  });
  return new Set(texts).size === 1;
}

/** Current replicas that have not reached what another one had at least `APART_MS` before. */
function lateIn({ replicas }: ReplicatedStream, looks: readonly CountSample[]): string[] {
  const last = looks.at(-1)!;
  const before = looks.filter(({ atMs }) => last.atMs - atMs >= APART_MS);
  const current = replicas.filter(({ isCurrent }) => isCurrent).map(({ server }) => server);
  return current.filter((server) => {
    const now = last.states.get(server);
    if (now === undefined) return false;
    return before.some(({ states }) => current.some((other) => isBelow(now, states.get(other))));
  });
}

function isBelow(one: StateFacts, other: StateFacts | undefined): boolean {
  if (other === undefined) return false;
  const reached = progressOf(one);
  return progressOf(other).some((count, at) => reached[at]! < count);
}

/** Current replicas whose counts match those of the others, or keep up with them. */
function confirmedIn({ replicas }: ReplicatedStream, looks: readonly CountSample[]): string[] {
  const last = looks.at(-1)!;
  const servers = replicas
    .filter(({ server, isCurrent }) => isCurrent && last.states.has(server))
    .map(({ server }) => server);
  if (isAlike(last, servers)) return servers;
  if (hasSameProgress(last, servers)) return [];
  return servers.filter((server) => !servers.some((other) => isAlwaysBelow(server, other, looks)));
}

function hasSameProgress({ states }: CountSample, servers: readonly string[]): boolean {
  return new Set(servers.map((server) => progressOf(states.get(server)!).join())).size === 1;
}

/** Reasons against a conclusion; empty: there are none. */
function doubtsOf(stream: ReplicatedStream, looks: readonly CountSample[]): string[] {
  const { replicas } = stream;
  const last = looks.at(-1)!;
  const isUncounted = (server: string): boolean => !last.states.has(server);
  const servers = replicas.map(({ server }) => server);
  const counted = servers.filter((server) => !isUncounted(server));
  const ofReplicas = replicas.flatMap(({ server, isCurrent }) => {
    if (isUncounted(server)) return [`${server} did not answer`];
    return isCurrent ? [] : [`${server} is not current: it does not follow its leader`];
  });
  const problems = [...unnamed(stream), ...ofReplicas];
  if (problems.length > 0 || isAlike(last, counted)) return problems;
  if (hasSameProgress(last, counted)) {
    return ['their message counts match, but their byte counts differ'];
  }
  return counted.flatMap((server) => {
    const ahead = counted.find((other) => isAlwaysBelow(server, other, looks));
    if (ahead === undefined) return [];
    return [
      `${server} was below ${ahead} in every sample, which on a busy stream is delay or loss`,
    ];
  });
}

/** Whether one of a replica's numbers was below another replica's at every look at both. */
function isAlwaysBelow(server: string, other: string, looks: readonly CountSample[]): boolean {
  return [0, 1, 2].some((at) =>
    looks.every(({ states }) => {
      const [one, two] = [states.get(server), states.get(other)];
      return one === undefined || two === undefined || progressOf(one)[at]! < progressOf(two)[at]!;
    }),
  );
}

/** Groups the servers: first those that are not late, then the late ones by their counts. */
function groupsIn({ states }: CountSample, late: readonly string[]): string[][] {
  const groups = new Map<string, string[]>();
  for (const [server, state] of states) {
    const key = late.includes(server) ? progressOf(state).join() : '';
    groups.set(key, [...(groups.get(key) ?? []), server]);
  }
  return [...groups.values()];
}
