/**
 * How long a cluster takes to recover from a fault: measured on servers and on threads, and
 * simulated. The simulator may be trusted where a server's median lies within the simulated times.
 */
import { readFileSync } from 'node:fs';
import { duration } from '../../../src/base/duration-text.js';
import { median } from '../../../src/bench/statistics.js';

export const CALIBRATION = 'results/calibration.json';

/** A fault, and how often it strikes servers. The longest time of an election is 9 s. */
export const FAULTS = {
  'step-down': { fault: { stepDown: 'leader' }, forMs: 0, runs: 20 },
  kill: { fault: { kill: 'leader' }, forMs: 0, runs: 10 },
  'frozen leader, 12 s': { fault: { freeze: 'leader', for: '12s' }, forMs: 12_000, runs: 5 },
  'frozen follower, 12 s': { fault: { freeze: 'follower', for: '12s' }, forMs: 12_000, runs: 5 },
  'isolated leader, 12 s': {
    fault: { partition: 'isolate:leader', for: '12s' },
    forMs: 12_000,
    runs: 5,
  },
} as const;

export type FaultName = keyof typeof FAULTS;

/** Who plays: servers, the simulator with their constants, and lockstep with its own. */
export const PLAYERS = ['nats', 'timed', 'sim', 'threads'] as const;
export type Player = (typeof PLAYERS)[number];

/**
 * Each time with its name in the table: since the fault, except the stall itself. Catch-up counts
 * from the end of a fault that lasts.
 */
export const TIMES = {
  leader: 'election',
  resumed: 'first message',
  stopped: 'stall',
  caughtUp: 'catch-up',
} as const;

export type Time = keyof typeof TIMES;

/** The runs of one player through one fault. */
export interface Runs {
  /** `2026-12-24` */
  readonly date: string;
  /** Of lockstep, of Node, and of nats-server if it plays. */
  readonly versions: Readonly<Record<string, string>>;
  /** The machine's load average of one minute, before and after. */
  readonly load: readonly [before: number, after: number];
  /** What else matters about these runs, from --note. */
  readonly note?: string;
  /** One value a run. Null: there was none, such as a new leader after a follower froze. */
  readonly times: Readonly<Record<Time, readonly (number | null)[]>>;
}

export interface Calibration {
  readonly method: string;
  readonly faults: Readonly<Record<FaultName, Partial<Readonly<Record<Player, Runs>>>>>;
}

export function readCalibration(): Calibration {
  return JSON.parse(readFileSync(CALIBRATION, 'utf8')) as Calibration;
}

/** The range of 90 % of the values. */
export function bandOf(values: readonly number[]): readonly [least: number, most: number] {
  const sorted = [...values].sort((one, other) => one - other);
  const at = (part: number): number => sorted[Math.round((sorted.length - 1) * part)]!;
  return [at(0.05), at(0.95)];
}

/**
 * Servers are looked at this often, so what is read there is up to this much too late. A new leader
 * is announced at once.
 */
const LOOK_EVERY_MS = 25;

/** A line for each time of each fault that servers and the simulator have. */
export function calibrationRows({ faults }: Calibration): string[][] {
  return Object.entries(faults).flatMap(([fault, players]) => {
    const { forMs } = FAULTS[fault as FaultName];
    return timesOf(forMs).flatMap((time) => {
      const of = (player: Player): number[] =>
        (players[player]?.times[time] ?? []).flatMap((ms) =>
          ms === null ? [] : time === 'caughtUp' ? ms - forMs : ms,
        );
      const [servers, timed] = [of('nats'), of('timed')];
      if (servers.length === 0 || timed.length === 0) return [];
      const [least, most] = bandOf(timed);
      const middle = median(servers);
      const lateMs = time === 'leader' ? 0 : LOOK_EVERY_MS;
      const isWithin = middle >= least && middle - lateMs <= most;
      const own = [of('sim'), of('threads')].map((values) =>
        values.length === 0 ? '' : short(median(values)),
      );
      const band = `${short(least)} to ${short(most)}`;
      const name = `${fault}: ${TIMES[time]}`;
      return [[name, short(middle), band, isWithin ? 'yes' : '**no**', ...own]];
    });
  });
}

/** After a fault that lasts, messages may come at any time before its end. */
function timesOf(forMs: number): Time[] {
  return (Object.keys(TIMES) as Time[]).filter((time) => forMs === 0 || time !== 'resumed');
}

function short(ms: number): string {
  return duration(ms < 1_000 ? Math.round(ms) : ms);
}
