/**
 * What the faults of a run allow the servers to do, for checks that know nothing of faults. Times
 * are milliseconds since 1970.
 */
import { getOrInsert, maxOf } from '../base/collections.js';

/** Without a fault that holds it up, only messages that are sent this soon after one can pass it. */
const PASSED_WITHIN_MS = 2_000;
/** A message that a freeze or a partition delayed arrives within this time after its end. */
const DRAINED_WITHIN_MS = 10_000;
/** A server may have ended this long before its last delivery is answered. */
const EXIT_SLACK_MS = 5_000;

/** A server that answers a request while it shuts down has ended this long after it. */
const STOPPED_WITHIN_MS = 15_000;

/** A server that is ready again gets messages within this time. */
const WRITES_WITHIN_MS = 2_000;

/** A fault is recorded within this time after it has taken effect. */
const SEEN_WITHIN_MS = 2_000;

/** The deliveries that have waited for a commit come within this time after it. */
const COMMITTED_WITHIN_MS = 3_000;

/** A fault may act this long before it is seen to, and elections go on for this long after it. */
export const UNSETTLED_MS = { before: 15_000, after: 20_000 };

/** In place of the name of a raft group. */
export const ALL_GROUPS = '*';

export interface Span {
  readonly fromMs: number;
  untilMs: number;
}

interface Sent {
  readonly sentMs: number;
  readonly isRejected?: boolean;
  readonly isAbandoned?: boolean;
  readonly wasRead?: boolean;
}

export interface Exit extends Span {
  readonly server: string;
  readonly isWiped: boolean;
  /** When it was asked for an orderly stop. Unset: it was killed. */
  readonly askedMs?: number | undefined;
}

/** Servers that are down, frozen or cut off, while all others reach each other. */
export interface Absence {
  readonly servers: readonly string[];
  readonly isPartition: boolean;
  /** The streams that one of them led when it left. */
  readonly led: readonly string[];
}

/** A time in which the same minority of the servers is away, and no other fault is in effect. */
export interface Outage extends Span, Absence {}

interface Reach {
  /** The only streams that it acts on. Default: it acts on servers. */
  readonly streams?: readonly string[] | undefined;
  /** Unset: it does something else. */
  readonly absence?: Absence | undefined;
}

interface Upset extends Span, Reach {}

export class Disturbances {
  /** How many servers the cluster has. */
  serverCount = 1;
  /** Whether the faults have begun and are not over. */
  areOn = false;
  /** Whether some servers are upgraded, and others are still to be. */
  isMixed = false;
  /** When the load began, and when they were over. */
  beganMs = Infinity;
  overMs = 0;
  /** When servers ended, and when they ran again. */
  readonly #exits: Exit[] = [];
  /** Both by fault. */
  readonly #holds = new Map<string, Span>();
  readonly #upsets = new Map<string, Upset>();
  readonly #attempts: Span[] = [];
  /** By raft group. */
  readonly #slow = new Map<string, Span[]>();

  /** The partitions that are in effect. */
  readonly partitions = new Set<string>();
  /** By stream: the servers on which its files were truncated. */
  readonly damaged = new Map<string, Set<string>>();

  /** When the latest fault began that can lose messages or move leaders. */
  get lastUpsetMs(): number {
    return maxOf(Array.from(this.#upsets.values(), ({ fromMs }) => fromMs));
  }

  /** When the last of those was over. Until then, a former leader may have answered. */
  get lastReleaseMs(): number {
    return maxOf(Array.from(this.#upsets.values(), ({ untilMs }) => untilMs));
  }

  /** Whether a fault that lasts is going on. */
  get isInEffect(): boolean {
    return [...this.#upsets.values()].some(({ untilMs }) => untilMs === Infinity);
  }

  /** The servers that are down, frozen or cut off now. */
  get absent(): string[] {
    return [...this.#upsets.values()].flatMap(({ untilMs, absence }) =>
      untilMs === Infinity ? (absence?.servers ?? []) : [],
    );
  }

  /** A fault begins that can lose messages or move leaders. @param lasts  until `release` */
  upset(id: string, fromMs: number, lasts: boolean, reach: Reach = {}): void {
    this.#upsets.set(id, { fromMs, untilMs: lasts ? Infinity : fromMs, ...reach });
  }

  /** A step-down or a scaling was requested for this time. Each request can have acted, also without an answer. */
  attempt(span: Span): void {
    this.#attempts.push(span);
  }

  /** Whether such requests went on for longer than a fault's usual aftermath. They excuse that time for all streams. */
  get hadSlowAttempt(): boolean {
    return this.#attempts.some(({ fromMs, untilMs }) => untilMs - fromMs > UNSETTLED_MS.after);
  }

  /** The raft group of a consumer can have been slow to commit in this time, with or without a fault. */
  slow(group: string, span: Span): void {
    const spans = getOrInsert(this.#slow, group, () => []);
    const latest = spans.at(-1);
    if (latest !== undefined && span.fromMs <= latest.untilMs) latest.untilMs = span.untilMs;
    else spans.push({ ...span });
  }

  /** Whether that can have lost a delivery between these times. @param groups  those that a consumer has had */
  isSlow(groups: ReadonlySet<string>, fromMs: number, untilMs: number): boolean {
    const meets = (span: Span): boolean =>
      span.fromMs <= untilMs && fromMs <= span.untilMs + COMMITTED_WITHIN_MS;
    return (
      groups.size > 0 && [ALL_GROUPS, ...groups].some((name) => this.#slow.get(name)?.some(meets))
    );
  }

  /** A fault begins to keep what is sent, and delivers it when it ends. */
  hold(id: string, fromMs: number): void {
    this.#holds.set(id, { fromMs, untilMs: Infinity });
  }

  release(id: string, atMs: number): void {
    this.partitions.delete(id);
    const hold = this.#holds.get(id);
    if (hold !== undefined) hold.untilMs = atMs + DRAINED_WITHIN_MS;
    const upset = this.#upsets.get(id);
    if (upset !== undefined) upset.untilMs = atMs;
  }

  /** Ends the faults that have no end of their own, such as a kill without a restart. */
  releaseAll(atMs: number): void {
    for (const [id, { untilMs }] of this.#upsets) if (untilMs === Infinity) this.release(id, atMs);
  }

  exit(server: string, fromMs: number, how: Partial<Pick<Exit, 'isWiped' | 'askedMs'>> = {}): void {
    this.#exits.push({ server, isWiped: false, ...how, fromMs, untilMs: Infinity });
  }

  restart(server: string, atMs: number): void {
    const exit = this.#exits.findLast((each) => each.server === server);
    if (exit !== undefined) exit.untilMs = atMs;
  }

  /** Whether a server has had to start from files that it wrote after an earlier restart. */
  hasRestartedAgain(server: string): boolean {
    const own = this.#exits.filter((exit) => exit.server === server);
    return own
      .slice(1)
      .some(({ fromMs, isWiped }, at) => !isWiped && fromMs >= own[at]!.untilMs + WRITES_WITHIN_MS);
  }

  /** Whether a server cannot have answered between these times. */
  isDown(server: string, fromMs: number, untilMs: number): boolean {
    return this.#exits.some(
      (exit) =>
        exit.server === server &&
        exit.fromMs + EXIT_SLACK_MS < fromMs &&
        untilMs + EXIT_SLACK_MS < exit.untilMs,
    );
  }

  /** The exits by `untilMs` of servers from which what arrived at `fromMs` can have come. */
  exitsBetween(fromMs: number, untilMs: number): Exit[] {
    return this.#exits.filter((exit) => {
      const held = [...this.#holds.values()].filter((hold) => hold.fromMs <= exit.fromMs);
      const lastMs = Math.min(exit.fromMs + EXIT_SLACK_MS, exit.untilMs);
      return (
        exit.fromMs <= untilMs && fromMs <= maxOf([lastMs, ...held.map((hold) => hold.untilMs)])
      );
    });
  }

  /** Those of them at which a server can have had the only copy. @param alone  when a stream had one replica */
  exitsWhileAlone(fromMs: number, untilMs: number, alone: readonly Span[]): Exit[] {
    // New replicas of its consumers take a while to catch up.
    return this.exitsBetween(fromMs, untilMs).filter(({ fromMs: exitMs }) =>
      alone.some(
        (span) =>
          span.fromMs <= exitMs && Math.max(fromMs, exitMs) <= span.untilMs + UNSETTLED_MS.after,
      ),
    );
  }

  /** Whether a freeze or a partition can have cut a server off between these times. */
  readonly isHeld = (fromMs: number, untilMs: number): boolean =>
    [...this.#holds.values()].some((hold) => hold.fromMs <= untilMs && fromMs <= hold.untilMs);

  /** Whether a request of this time can have reached two leaders, or was replayed after a restart. */
  mayRepeat(fromMs: number, untilMs: number): boolean {
    return this.isHeld(fromMs, untilMs) || this.exitsBetween(fromMs, untilMs).length > 0;
  }

  /** Whether a request with a permanent error can have taken effect, as when its server was stopping. */
  mayHaveActed(sentMs: number): boolean {
    return this.mayRepeat(sentMs, sentMs + STOPPED_WITHIN_MS);
  }

  /** Whether a message was refused or abandoned, so that it can have removed no other. */
  readonly isVoid = ({ isRejected, isAbandoned, wasRead, sentMs }: Sent): boolean =>
    wasRead !== true &&
    (isAbandoned === true || (isRejected === true && !this.mayHaveActed(sentMs)));

  /** Whether a fault can have lost or delayed a delivery between these times. */
  readonly isUpset = (fromMs: number, untilMs: number): boolean =>
    this.#meetsUpset(fromMs - UNSETTLED_MS.after, untilMs + UNSETTLED_MS.before);

  /**
   * Whether a server can have started or caught up between these times. Both follow a fault that was seen.
   *
   * @param electionsMs  these count like faults
   */
  mayHaveRecovered(fromMs: number, untilMs: number, electionsMs: readonly number[] = []): boolean {
    const [firstMs, lastMs] = [fromMs - UNSETTLED_MS.after, untilMs + SEEN_WITHIN_MS];
    return (
      this.#meetsUpset(firstMs, lastMs) ||
      electionsMs.some((atMs) => atMs >= firstMs && atMs <= lastMs)
    );
  }

  /** The same for a server that has ended, was frozen or was cut off. A step-down leaves each replica as it is. */
  mayHaveBeenAway(fromMs: number, untilMs: number): boolean {
    return this.mayRepeat(fromMs - UNSETTLED_MS.after, untilMs + SEEN_WITHIN_MS);
  }

  /** Whether a fault itself can have been in effect between these times, without what follows it. */
  readonly isStruck = (fromMs: number, untilMs: number): boolean =>
    this.#meetsUpset(fromMs - SEEN_WITHIN_MS, untilMs + SEEN_WITHIN_MS);

  #meetsUpset(fromMs: number, untilMs: number): boolean {
    return [...this.#upsets.values(), ...this.#attempts].some(
      (upset) => upset.fromMs <= untilMs && fromMs <= upset.untilMs,
    );
  }

  /** The times in which the load ran and no fault was in effect on any of these streams. */
  calmsOf(names: readonly string[]): Span[] {
    const end = { fromMs: this.overMs, untilMs: Infinity };
    const upsets = [...this.#upsetsOf(names), end].sort((one, other) => one.fromMs - other.fromMs);
    let sinceMs = this.beganMs;
    return upsets.flatMap(({ fromMs, untilMs }) => {
      const calm = { fromMs: sinceMs, untilMs: fromMs };
      sinceMs = Math.max(sinceMs, untilMs);
      return calm.fromMs < calm.untilMs ? calm : [];
    });
  }

  /** Any other fault of these streams ends one. The last one has no end while it is going on. */
  outagesOf(names: readonly string[]): Outage[] {
    const upsets = this.#upsetsOf(names);
    const timesMs = [...new Set(upsets.flatMap(({ fromMs, untilMs }) => [fromMs, untilMs]))];
    timesMs.sort((one, other) => one - other);
    return timesMs.slice(0, -1).flatMap((fromMs, at): Outage[] => {
      const active = upsets.filter((each) => each.fromMs <= fromMs && fromMs < each.untilMs);
      const absences = active.flatMap(({ absence }) => absence ?? []);
      const servers = [...new Set(absences.flatMap((each) => each.servers))].sort();
      const isMinority = servers.length > 0 && 2 * servers.length < this.serverCount;
      if (absences.length < active.length || !isMinority) return [];
      const isPartition = absences.some((each) => each.isPartition);
      const led = absences.flatMap((each) => each.led);
      return [{ fromMs, untilMs: timesMs[at + 1]!, servers, isPartition, led }];
    });
  }

  /** When the faults of a stream began that can lose messages or move leaders. */
  startsMsOf(name: string): number[] {
    return this.#upsetsOf([name]).map(({ fromMs }) => fromMs);
  }

  #upsetsOf(names: readonly string[]): Upset[] {
    return [...this.#upsets.values()].filter(({ streams = names }) =>
      streams.some((name) => names.includes(name)),
    );
  }

  /** What is sent after the returned time reaches a stream later than what was sent at `sentMs`. */
  readonly passedUntilMs = (sentMs: number): number => {
    let untilMs = sentMs + PASSED_WITHIN_MS;
    for (const hold of this.#holds.values())
      if (hold.fromMs <= untilMs) untilMs = Math.max(untilMs, hold.untilMs);
    return untilMs;
  };
}
