/** Reads all copies of a stream, and checks them against what was published. */
import { countsBy } from '../base/collections.js';
import { toErrorData } from '../base/errors.js';
import { numberOf, objectOf } from '../base/json.js';
import type { StreamState } from '../core/stream/types.js';
import type { JetStreamAccess } from '../nats/jetstream/access.js';
import { placementOf } from '../nats/jetstream/descriptions.js';
import { seenOf } from '../nats/servers/monitor.js';
import type { Backlog } from './backlog.js';
import { checkCopies, type Checked, type Expectation } from './check.js';
import { hasSources, isInMemory, isQueue } from './config.js';
import type { Disturbances } from './disturbances.js';
import type { Entrances } from './entrances.js';
import { excessIn, oversized } from './excess.js';
import type { Inventory } from './inventory.js';
import type { Published } from './ledger.js';
import type { ReadCopy } from './leftovers.js';
import { Lookups } from './lookups.js';
import type { Copy } from './losses.js';
import { endlessMarkers, falseMarkers, missingMarkers } from './due-markers.js';
import { markerEndsMs, unevenMarkers } from './markers.js';
import {
  miscount,
  misnumbered,
  misweighed,
  startedTooLow,
  storedLate,
  type ReportedCopy,
} from './misreports.js';
import { readCopy } from './reading.js';
import type { Recovery } from './recovery.js';
import { checkSources } from './sources.js';
import type { RecoveryOptions } from './stall-watch.js';
import { areEqual, stillInfoFlaws } from './still-info.js';
import type { StreamResult } from './stream-result.js';
import type { TestedStream } from './stream.js';
import type { Obstacle } from './symptoms.js';
import { weightsIn } from './weights.js';

/** A replica may be rebuilding its store while it is read, so a difference has to last this long. */
export const CONFIRM_AFTER_MS = 5_000;

export interface JudgeOptions extends RecoveryOptions {
  readonly access: JetStreamAccess;
  readonly disturbances: Disturbances;
  readonly entrances: Entrances;
  readonly inventory: Inventory;
  /** Called with each verdict, which a later reading may replace. */
  readonly onJudged: (result: StreamResult) => void;
}

/** Checks copies that were read, with the limits as they apply at the time of the call. */
export type Check = () => Checked;

export interface Reading {
  readonly check: Check;
  readonly checked: Checked;
  readonly copies: readonly Copy[];
  /** Exceeded limits, and wrong sequences and counts. */
  readonly flaws: readonly Obstacle[];
  /** The limits that its messages exceed without the markers, which may be too many for a moment. */
  readonly excess: readonly Obstacle[];
  readonly failures: readonly string[];
  /** Whether the stream's info was compared with a copy. */
  readonly hasInfo: boolean;
  /** When the last copy had been read, in milliseconds since 1970. */
  readonly endMs: number;
  /** When it began. */
  readonly readMs: number;
}

interface ReadOptions {
  /** True: a copy need not have more than it reports. */
  readonly mayLag?: boolean;
  /** Default: the one that the stream still has from the faults. */
  readonly backlog?: Backlog | null;
}

export class StreamCopies {
  readonly #stream: TestedStream;
  readonly #recovery: Recovery;
  readonly #options: JudgeOptions;

  constructor(stream: TestedStream, recovery: Recovery, options: JudgeOptions) {
    this.#stream = stream;
    this.#recovery = recovery;
    this.#options = options;
  }

  readonly readCopy: ReadCopy = (server, range, markers) =>
    readCopy(this.#options.access, this.#stream, server, range, markers);

  /** Of a queue, only the leader can be read. */
  toRead(): readonly string[] {
    const { monitor } = this.#options;
    const { name, config } = this.#stream;
    const servers = this.#recovery.replicas.servers ?? [...monitor.copiesOf(name).keys()];
    if (!isQueue(config)) return servers;
    const leader = monitor.leaderOf(name);
    return leader === null ? servers.slice(0, 1) : [leader];
  }

  async read(
    origin: Check | null,
    { mayLag = false, backlog = this.#stream.backlog }: ReadOptions = {},
  ): Promise<Reading> {
    const readMs = Date.now();
    const { copies, failures } = await this.#copies(mayLag);
    const lookups = new Lookups(this.#options.admin, this.#stream);
    const leader = this.#options.monitor.leaderOf(this.#stream.name);
    const asked = copies.find(({ server }) => server === leader) ?? copies[0];
    if (asked !== undefined && this.#recovery.replicas.servers !== null)
      await lookups.ask(asked, asked.before.last).catch((error: unknown) => {
        failures.push(`its subjects could not be read: ${toErrorData(error).message}`);
      });
    // A marker that has come since the last report may have replaced a message.
    if (this.#stream.hasMarkers) await this.#options.monitor.refresh();
    const isLeaders = [leader, this.#options.monitor.leaderOf(this.#stream.name)].every(
      (each) => each === asked?.server,
    );
    const check: Check = () =>
      hasSources(this.#stream.config)
        ? this.#checkSources(copies)
        : checkCopies(this.#expectationOf(this.#stream, origin?.() ?? null), copies);
    const checked = check();
    const { origin: input, config, ledger, mayHoldMarkers, watch } = this.#stream;
    const periods = this.#stream.periods(Date.now());
    const { last } = this.#options.monitor.furthest(this.#stream.name);
    const weights = weightsIn(this.#stream);
    const miscounts = [
      ...copies.flatMap((copy) => miscount(copy, checked.removed > 0, mayHoldMarkers)),
      ...[...copies, ...this.unread()].flatMap((copy) => misweighed(copy, weights)),
      ...this.unread().flatMap(
        (copy) => backlog?.missingOn(copy, checked.removedMs, this.#wasErased(copy)) ?? [],
      ),
      ...unevenMarkers(this.#stream, copies),
      ...(mayLag ? [] : this.#stream.places.beyond(last, this.#recovery.beganMs)),
      ...lookups.obstacles(checked.removedMs, isLeaders),
    ];
    const { disturbances } = this.#options;
    const firstSeq = numberOf(periods[0]!.facts.config['first_seq']);
    // A replica that has not caught up may not know the limits, and is still changing.
    const isCurrent = this.#recovery.replicas.servers !== null;
    const flaws = [
      ...(input === null
        ? missingMarkers(this.#stream, copies, disturbances, watch.sightings)
        : []),
      ...(input === null ? endlessMarkers(this.#stream, disturbances.overMs) : []),
      ...(input === null ? falseMarkers(this.#stream, copies) : []),
      ...(input === null ? oversized(ledger.messages, periods) : []),
      ...(input === null ? misnumbered(ledger.messages, firstSeq, this.#recovery.beganMs) : []),
      ...(input === null ? storedLate(ledger.messages, checked.found, disturbances) : []),
      ...(hasSources(config) ? startedTooLow(watch.sightings, firstSeq) : []),
      ...(isCurrent ? [...this.#excessIn(copies, readMs), ...miscounts] : []),
    ];
    const unmarked = copies.map((copy) => ({ ...copy, markers: new Map<number, string>() }));
    const excess = isCurrent ? this.#excessIn(unmarked, readMs) : [];
    const hasInfo = copies.some((copy) => Array.isArray(copy.infoFlaws) || 'wrongLast' in copy);
    return { check, checked, copies, flaws, excess, failures, hasInfo, readMs, endMs: Date.now() };
  }

  /** Reads it before its origin is read, and while limits can hold it back. */
  readEarly(): Promise<Reading> {
    const { origin } = this.#stream;
    return this.read(origin && (() => checkCopies(this.#expectationOf(origin, null), [])), {
      mayLag: true,
    });
  }

  selectedOf({ ledger }: TestedStream): Published[] {
    return ledger.messages.filter((message) => this.#stream.subjectOf(message) !== null);
  }

  async #copies(mayLag: boolean): Promise<{ copies: ReportedCopy[]; failures: string[] }> {
    const [copies, failures] = [[] as ReportedCopy[], [] as string[]];
    for (const server of this.toRead()) {
      try {
        copies.push(await this.#copyOn(server, mayLag));
      } catch (error) {
        failures.push(`${server} could not be read: ${toErrorData(error).message}`);
      }
    }
    return { copies, failures };
  }

  /** What the followers of a queue report. */
  unread(): ReportedCopy[] {
    const [servers, read] = [this.#recovery.replicas.servers ?? [], this.toRead()];
    return [...this.#options.monitor.copiesOf(this.#stream.name)]
      .filter(([server]) => servers.includes(server) && !read.includes(server))
      .map(([server, before]) => {
        return { server, held: new Map(), upTo: 0, before, after: before, bytes: before.bytes };
      });
  }

  #wasErased({ server }: Copy): boolean {
    return this.#options.disturbances
      .exitsBetween(0, Infinity)
      .some((exit) => exit.server === server && (exit.isWiped || isInMemory(this.#stream.config)));
  }

  #excessIn(copies: readonly ReportedCopy[], readMs: number): Obstacle[] {
    const { origin, revisions, subjectOf, sizes, watch, ledger } = this.#stream;
    const periods = origin === null ? this.#stream.periods(readMs) : [];
    return excessIn(copies, {
      configs: revisions.possible,
      periods,
      subjectOf,
      sizes,
      counts: countsBy(ledger.messages, subjectOf),
      sightings: watch.sightings,
      readMs,
    });
  }

  #expectationOf(stream: TestedStream, origin: Checked | null): Expectation {
    const { ledger, subjectOf, releasedMs, goneMs, knownMarkers: markers, watch: watched } = stream;
    const { passedUntilMs, overMs, isVoid, damaged } = this.#options.disturbances;
    const periods = stream.periods(Date.now());
    const markersUntilMs = markerEndsMs(stream);
    const history = { periods, watched, releasedMs, goneMs, markers, markersUntilMs, origin };
    const published = ledger.messages;
    const reached = this.#options.monitor.furthest(stream.name).last;
    return {
      published,
      subjectOf,
      reached,
      excluded: stream.excludedMarkers,
      passedUntilMs,
      overMs,
      isVoid,
      damaged: damaged.get(stream.name) ?? new Set(),
      ...history,
    };
  }

  #checkSources(copies: readonly Copy[]): Checked {
    const { origins, subjectOf, watch, mayHoldMarkers, markers } = this.#stream;
    const sources = origins.map((origin) => {
      const { found, removedMs } = checkCopies(this.#expectationOf(origin, null), []);
      return { name: origin.name, selected: this.selectedOf(origin), found, removedMs };
    });
    const periods = this.#stream.periods(Date.now());
    return checkSources(
      {
        sources,
        periods,
        subjectOf,
        sightings: watch.sightings,
        strays: watch.strays,
        hasMarkers: mayHoldMarkers,
        markersFromMs: this.#stream.markersFromMs,
        markers,
        mayCopyAgain: this.#stream.mayCopyAgain && this.#options.disturbances.isUpset(0, Infinity),
        dueMs: this.#recovery.beganMs,
      },
      copies,
    );
  }

  /** Errors: timeout, originRefused. */
  async #copyOn(server: string, mayLag: boolean): Promise<ReportedCopy> {
    const { monitor } = this.#options;
    const { name } = this.#stream;
    const report = (): StreamState & { readonly bytes: number } => {
      const copy = monitor.copiesOf(name).get(server);
      if (copy === undefined) throw new Error('it does not report its copy');
      return copy;
    };
    const before = report();
    const told = await this.#infoFrom(server);
    const [range, markers] = [{ first: 1, last: before.last }, new Map<number, string>()];
    const held = await readCopy(this.#options.access, this.#stream, server, range, markers);
    if (before.messages > held.size || (told?.last ?? 0) > before.last) await monitor.refresh();
    const upTo = mayLag ? before.last : this.#requiredUpTo(before.last);
    const { last: readTo, bytes } = before;
    const copy = { server, held, before, after: report(), upTo, readTo, bytes, markers };
    // It may have stored further messages since its report, but none that no server has.
    if (told !== null && (told.last < before.last || told.last > monitor.furthest(name).last))
      return { ...copy, wrongLast: told.last };
    // Markers come at any time. They can hide a count that is too low, but no wrong first sequence.
    const isComparable = told !== null && (told.last === before.last || this.#stream.hasMarkers);
    const later = isComparable ? await this.#infoFrom(server) : null;
    if (told === null || later === null) return copy;
    const ask = {
      info: () => this.#infoFrom(server),
      own: () => monitor.currentCopyOn(server, name),
    };
    const begun = { own: before, infos: [told, later] };
    const infoFlaws = areEqual(told, later) ? [] : await stillInfoFlaws(server, ask, begun);
    return { ...copy, toClients: { before: told, after: later, bytes: told.bytes }, infoFlaws };
  }

  /** The state that clients get; null: this server does not give it. */
  async #infoFrom(server: string): Promise<(StreamState & { bytes: number }) | null> {
    const { admin, monitor } = this.#options;
    const { name } = this.#stream;
    if (this.#recovery.replicas.servers === null) return null;
    const info = await admin.streamInfo(name).catch(() => null);
    if (info === null || (placementOf(info).leader ?? monitor.leaderOf(name)) !== server)
      return null;
    return { ...seenOf(info).state, bytes: numberOf(objectOf(info['state'])['bytes']) };
  }

  /**
   * A replica that fell behind has not lost what it never got. But if every server answers, one of
   * them has to have what was once seen stored.
   */
  #requiredUpTo(last: number): number {
    const { monitor } = this.#options;
    if (this.#recovery.replicas.servers !== null) return Infinity;
    const seen = monitor.furthest(this.#stream.name).last;
    const isKept = [...monitor.copiesOf(this.#stream.name).values()].some(
      (copy) => copy.last >= seen,
    );
    return isKept || !monitor.answersEverywhere ? last : seen;
  }
}
