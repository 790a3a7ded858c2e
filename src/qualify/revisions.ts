/** The configurations that were sent for one stream, when each can have been in force, and how its copies differ from them. */
import { isDeepStrictEqual } from 'node:util';
import { getOrInsert, minOf } from '../base/collections.js';
import type { Json } from '../base/json.js';
import type { ClusterMonitor } from '../testbed/monitor.js';
import {
  changedKeys,
  factsOfConfigs,
  forServer,
  isSet,
  replicasOf,
  keptValues,
  withoutKeys,
} from './config.js';
import type { StreamConfig } from './config.js';
import type { Span } from './disturbances.js';
import type { LimitPeriod } from './limits.js';
import type { Attempt } from './workloads/workload.js';

type Monitor = Pick<
  ClusterMonitor,
  'answersEverywhere' | 'copiesOf' | 'furthest' | 'leaderOf' | 'restWasDownMs'
>;

/** A poll can still show the former leader. */
const VOTES_LAG_MS = 2_000;

interface Revision {
  readonly config: StreamConfig;
  /** When it was first sent. */
  readonly fromMs: number;
  /** The same as the servers confirmed it, with their defaults. Unset: no response came. */
  answer?: Json;
  /** They have answered with an error, and have not confirmed it since. */
  isRefused?: boolean;
  /** The servers have confirmed a later one. */
  isReplaced: boolean;
  /** When the last server was seen to apply a later one; null: one may still apply this one. */
  untilMs: number | null;
  /** The times before that in which all servers that ran had a later one. */
  readonly lapses: Lapses;
  /** By server: the further times in which it and the leader had a later one. */
  readonly lapsesOn: Map<string, Lapses>;
  /** The servers that had a later one first: a majority, or all that ran. */
  present?: readonly string[];
  /** By server: from when on it can have led, since this one was replaced. */
  readonly leaders: Map<string, number>;
}

class Lapses {
  readonly spans: Span[] = [];
  #isOpen = false;

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** @param untilMs  a poll has shown a lapse until then; null: it has shown none */
  note(untilMs: number | null): void {
    if (untilMs !== null && this.#isOpen) this.spans.at(-1)!.untilMs = untilMs;
    else if (untilMs !== null) this.spans.push({ fromMs: Date.now(), untilMs: 0 });
    this.#isOpen = untilMs !== null;
  }
}

export class Revisions {
  /** By server: the polls at which its copy lacked the latest update, and the first one after each row of those. */
  readonly lags = new Map<string, Attempt[]>();
  readonly #all: Revision[] = [];
  readonly #name: string;
  readonly #origin: Revisions | null;
  /** By server: the keys that its copy had changed, until they were set again. */
  readonly #overwritten = new Map<string, readonly string[]>();
  /** By server: the keys that its copy has changed, and whether more than one poll has shown that. */
  readonly #changed = new Map<string, { keys: readonly string[]; isSure: boolean }>();

  /** The number of replicas that was confirmed last, and the sequence that they need for that change to be finished. */
  #size: { readonly replicas: number; awaited: number | null };
  /** The finished changes: when the new number of copies had that sequence. */
  readonly #scalings: { readonly replicas: number; readonly atMs: number }[] = [];
  /** When a poll last showed a leader. */
  #ledMs = 0;

  /** @param origin  those of the first stream that it copies */
  constructor(first: StreamConfig, origin: Revisions | null) {
    this.#name = first.name;
    this.#origin = origin;
    this.#size = { replicas: replicasOf(first), awaited: null };
    this.#add(first, 0);
  }

  get configs(): StreamConfig[] {
    return configsOf(this.#all);
  }

  /** The latest configuration that the servers confirmed. */
  get confirmed(): StreamConfig {
    return this.#latest[0]!.config;
  }

  /** The configurations that it may have: several, after an update without a response. */
  get possible(): StreamConfig[] {
    return configsOf(this.#latest);
  }

  /** Whether an update may have happened since the confirmed one. */
  get hasOpenUpdate(): boolean {
    return this.#latest.slice(1).some(({ isRefused }) => isRefused !== true);
  }

  get #latest(): Revision[] {
    return this.#all.filter(({ isReplaced }) => !isReplaced);
  }

  get hasChangedLimits(): boolean {
    const { config: first } = this.#all[0]!;
    const isLimit = (key: string): boolean => key !== 'description';
    return this.configs.some((config) => changedKeys(config, first).some(isLimit));
  }

  get fewestReplicas(): number {
    return minOf(this.configs.map(replicasOf));
  }

  /** Whether a later update has overtaken a change of its replicas, or that never came to an end. */
  get hasUnfinishedScaling(): boolean {
    return this.#resizing.length > this.#scalings.length;
  }

  /** When the number of its replicas began to change for the last time; 0: never. */
  get scaledMs(): number {
    return this.#resizing.at(-1)?.fromMs ?? 0;
  }

  /** The number of replicas that it had for all this time; null: a change was under way. */
  steadyReplicasIn({ fromMs, untilMs }: Span): number | null {
    const change = this.#resizing.findLast((each) => each.fromMs <= untilMs);
    const replicas = replicasOf((change ?? this.#all[0]!).config);
    if (change === undefined) return replicas;
    const isFinished = this.#scalings.some(
      (each) => each.replicas === replicas && change.fromMs <= each.atMs && each.atMs <= fromMs,
    );
    return isFinished ? replicas : null;
  }

  /** The revisions that change the number of replicas. */
  get #resizing(): Revision[] {
    const sizes = this.configs.map(replicasOf);
    return this.#all.filter((_, at) => at > 0 && sizes[at] !== sizes[at - 1]);
  }

  /** When it can have had one replica. */
  get timesAlone(): Span[] {
    return this.#all
      .filter(({ config }) => replicasOf(config) === 1)
      .map(({ fromMs, untilMs }) => ({ fromMs, untilMs: untilMs ?? Infinity }));
  }

  periods(nowMs: number): LimitPeriod[] {
    const facts = factsOfConfigs(this.#all.map(({ config }) => config));
    return this.#all.map(({ fromMs, untilMs, lapses, lapsesOn, leaders }, at) => ({
      facts: facts[at]!,
      fromMs,
      untilMs: untilMs ?? nowMs,
      leaders,
      lapses: lapses.spans,
      lapsesOn: new Map([...lapsesOn].map(([server, { spans }]) => [server, spans])),
    }));
  }

  /** Whether an update with these changes would leave the configuration as it is. */
  has(changes: Json): boolean {
    return this.#latest.every(({ config, answer }) => {
      const before = { ...config, ...answer };
      return isDeepStrictEqual({ ...before, ...changes }, before);
    });
  }

  /** Notes an update that is about to be sent. */
  send(changes: Json): { readonly config: StreamConfig; readonly isRetry: boolean } {
    // An update without an answer may have happened, and some keys cannot be set back.
    const { config: sent } = this.#all.findLast(({ isRefused }) => isRefused !== true)!;
    const config = { ...sent, ...changes, name: this.#name };
    const isRetry = isDeepStrictEqual(this.#all.at(-1)!.config, config);
    if (!isRetry) this.#add(config, Date.now());
    return { config, isRetry };
  }

  /** The servers have refused the latest configuration, at its only attempt. */
  refuse(): void {
    this.#all.at(-1)!.isRefused = true;
  }

  /** Notes the servers' answer to the latest configuration. */
  confirm(answer: Json): void {
    const [before, latest] = [this.#latest[0]!, this.#all.at(-1)!];
    const kept = keptValues({ answer: {}, ...before }, latest.config);
    const followsOrigin = this.#origin !== null && this.#origin.#togglesDirect(0);
    latest.answer = {
      ...answer,
      ...withoutKeys(kept, (key) => key === 'mirror_direct' && followsOrigin),
    };
    latest.isRefused = false;
    for (const earlier of this.#all.slice(0, -1)) earlier.isReplaced = true;
  }

  /** The keys in which a copy differs from the latest update. */
  outdatedKeys(copy: { readonly config: Json }): readonly string[] {
    return this.#differences(copy.config, this.#latest);
  }

  /** By server: the keys that its copy has changed by itself, or had changed for a time. */
  changedOn(servers: readonly string[]): Map<string, readonly string[]> {
    const now = [...this.#changed].flatMap(([server, { keys, isSure }]) =>
      isSure && servers.includes(server) ? [[server, keys] as const] : [],
    );
    return new Map([...this.#overwritten, ...now]);
  }

  /** Call it after each poll. */
  observe(monitor: Monitor): void {
    this.#noteReverted(monitor);
    this.#noteLags(monitor);
    this.#noteScaling(monitor);
    this.#noteLeader(monitor);
    this.#endOldLimits(monitor);
  }

  /** Call it before an update, which sends the whole configuration. */
  noteOverwritten(monitor: Monitor): void {
    for (const [server, { config }] of monitor.copiesOf(this.#name)) {
      const keys = this.#neverSent(config);
      if (keys.length > 0) this.#overwritten.set(server, keys);
    }
  }

  #add(config: StreamConfig, fromMs: number): void {
    const lapses = { lapses: new Lapses(), lapsesOn: new Map(), leaders: new Map() };
    this.#all.push({ config, fromMs, isReplaced: false, untilMs: null, ...lapses });
  }

  /**
   * A server that is away during an update applies the old limits until it hears of the new ones.
   * So the old limits end only when every server answers, and every copy has the new ones. While
   * that server is down, they lapse. While it runs, they lapse for the others, unless it leads.
   */
  #endOldLimits(monitor: Monitor): void {
    const ending = this.#all.filter(({ isReplaced, untilMs }) => isReplaced && untilMs === null);
    if (ending.length === 0) return;
    const copies = [...monitor.copiesOf(this.#name)];
    const updated = copies.flatMap(([server, copy]) =>
      this.outdatedKeys(copy).length === 0 ? server : [],
    );
    const isApplied = updated.length === copies.length;
    const downMs = isApplied ? monitor.restWasDownMs : null;
    const leader = monitor.leaderOf(this.#name) ?? '';
    const outdated = copies.flatMap(([server]) => (updated.includes(server) ? [] : server));
    for (const revision of ending) {
      if (isApplied && monitor.answersEverywhere) {
        revision.untilMs = Date.now();
        // They never come back for a server that was spared to the end, as was its leader.
        if (revision.lapsesOn.get(leader)?.isOpen === true)
          for (const own of revision.lapsesOn.values()) if (own.isOpen) own.note(Infinity);
        continue;
      }
      revision.lapses.note(downMs);
      if (downMs !== null || updated.length > replicasOf(this.confirmed) / 2)
        revision.present ??= updated;
      // These keep the update through an election and through their own restart.
      const present = (revision.present ?? []).filter((server) => !outdated.includes(server));
      const spared = [
        ...(updated.includes(leader) ? updated : []),
        ...(leader === '' || present.includes(leader) ? present : []),
      ];
      for (const server of new Set([...spared, ...revision.lapsesOn.keys()]))
        getOrInsert(revision.lapsesOn, server, () => new Lapses()).note(
          spared.includes(server) ? Date.now() : null,
        );
    }
  }

  #noteLeader(monitor: Monitor): void {
    const replaced = this.#all.filter(({ isReplaced }) => isReplaced);
    const leader = replaced.length === 0 ? null : monitor.leaderOf(this.#name);
    if (leader === null) return;
    for (const { leaders } of replaced)
      getOrInsert(leaders, leader, () => (leaders.size === 0 ? 0 : this.#ledMs - VOTES_LAG_MS));
    this.#ledMs = Date.now();
  }

  #noteScaling(monitor: Monitor): void {
    const replicas = replicasOf(this.confirmed);
    if (replicas !== this.#size.replicas)
      this.#size = { replicas, awaited: monitor.furthest(this.#name).last };
    const { awaited } = this.#size;
    const copies = [...monitor.copiesOf(this.#name).values()];
    if (awaited === null || copies.length !== replicas || copies.some(({ last }) => last < awaited))
      return;
    this.#size.awaited = null;
    this.#scalings.push({ replicas, atMs: Date.now() });
  }

  #noteLags(monitor: Monitor): void {
    const copies = monitor.copiesOf(this.#name);
    // A server that has left the group keeps its copy until a timer removes it.
    const isSized = copies.size <= minOf(this.possible.map(replicasOf));
    for (const server of new Set([...copies.keys(), ...this.lags.keys()])) {
      const { config } = copies.get(server) ?? {};
      const hasFailed =
        isSized &&
        config !== undefined &&
        this.outdatedKeys({ config }).length > 0 &&
        this.#neverSent(config).length === 0;
      if (hasFailed || this.lags.get(server)?.at(-1)!.hasFailed === true)
        getOrInsert(this.lags, server, () => []).push({ atMs: Date.now(), hasFailed });
    }
  }

  /** A single report may come from a copy that is being rebuilt. */
  #noteReverted(monitor: Monitor): void {
    for (const [server, { config }] of monitor.copiesOf(this.#name)) {
      const [keys, before] = [this.#neverSent(config), this.#changed.get(server)];
      if (keys.length > 0) this.#changed.set(server, { keys, isSure: before !== undefined });
      else if (this.#changed.delete(server) && before!.isSure)
        this.#overwritten.set(server, before!.keys);
    }
  }

  /** A copy may lag, but only with an earlier configuration. */
  #neverSent(config: Json): string[] {
    return this.#differences(config, this.#all);
  }

  #differences(reported: Json, revisions: readonly Revision[]): string[] {
    const isSized = revisions.some(({ config }) => replicasOf(config) === replicasOf(reported));
    return [...this.#nearest(reported, revisions), ...(isSized ? [] : ['num_replicas'])];
  }

  /** Whether `allow_direct` can have had both values since then. */
  #togglesDirect(fromMs: number): boolean {
    const values = this.#since(fromMs).map(
      ({ config, answer }) => (answer ?? config)['allow_direct'],
    );
    return new Set(values.map(isSet)).size > 1;
  }

  #since(fromMs: number): Revision[] {
    return this.#all.filter(({ untilMs }) => (untilMs ?? fromMs) >= fromMs);
  }

  /** The keys in which a reported configuration differs from the revision that is most like it, or the latest of those. */
  #nearest(reported: Json, revisions: readonly Revision[]): string[] {
    return revisions
      .toReversed()
      .map(({ config, answer, fromMs }) =>
        changedKeys(reported, forServer(config), answer).filter(
          // A mirror takes this setting from its origin, whenever it starts or is updated.
          (key) => key !== 'mirror_direct' || !this.#origin || !this.#origin.#togglesDirect(fromMs),
        ),
      )
      .sort((one, other) => one.length - other.length)[0]!;
  }
}

function configsOf(revisions: readonly Revision[]): StreamConfig[] {
  return revisions.map(({ config }) => config);
}
