/** Makes a dependency fail a service: in one exchange, or by being away for a while. */
import { counted, duration, listed } from '../../../../base/text.js';
import { sumOf } from '../../../../base/collections.js';
import { parsePositiveDuration } from '../../../../base/units.js';
import { passes } from '../../../../io/waits.js';
import type { ArmOptions } from '../fault-point.js';
import { missed, proved, type Injection, type Observed, type Proof } from '../injection.js';

/** Longer than the quick retries of most frameworks. */
const OUTAGE = '5s';

interface Outage extends Observed {
  readonly names: readonly string[];
  readonly lengthMs: number;
  readonly closed: number;
  readonly refused: number;
}

export function outageMsOf({ outageFor = OUTAGE }: ArmOptions): number {
  return parsePositiveDuration('outageFor', outageFor);
}

/**
 * The proxy breaks the connection of an exchange that is withheld.
 *
 * @internal
 */
export function breakExchange({ service, exchange, parts }: Injection): Promise<Observed> {
  const injection = {
    fault: 'disconnect',
    on: service.name,
    detail: ` from ${exchange!.dependency}`,
  };
  parts.faults.add(injection, parts.traffic.lastAcked);
  return Promise.resolve({ endedMs: Date.now() });
}

/** @internal */
export function withheld(_: Observed, { exchange, point }: Injection): Proof {
  const { dependency, lost } = exchange!;
  if (lost === null) return missed('noEffect', 'nothing was withheld');
  const end =
    point.fault === 'killBeforeDependencyResponse' ? 'the process ended' : 'the connection broke';
  const seen =
    lost.part === 'request'
      ? `the request had not reached ${dependency}`
      : `${dependency} had responded`;
  return proved(`${seen} when ${end}`);
}

/** @internal */
export async function takeAway(on: Injection): Promise<Outage> {
  const { dependencies, exchange, point, options, gate, parts } = on;
  const wanted = exchange?.dependency ?? point.dependency;
  const own = dependencies.filter(({ name }) => name === (wanted ?? name));
  const lengthMs = outageMsOf(options);
  const ends = own.map((dependency) => dependency.takeAway());
  const healed = own.map(({ name }) =>
    parts.faults.add({ fault: 'outage', on: name }, parts.traffic.lastAcked),
  );
  // An idle service meets the outage with its next message.
  if (exchange === null && (await passes(lengthMs / 10, parts.signal))) gate.letOneThrough();
  await passes(exchange === null ? 0.9 * lengthMs : lengthMs, parts.signal);
  const absences = ends.map((end) => end());
  for (const heal of healed) heal();
  return {
    endedMs: Date.now(),
    names: own.map(({ name }) => name),
    lengthMs,
    closed: sumOf(absences, ({ closed }) => closed),
    refused: sumOf(absences, ({ refused }) => refused),
  };
}

export function wasAway({ names, lengthMs, closed, refused }: Outage): Proof {
  if (names.length === 0) return missed('noEffect', 'the test has no such dependency');
  const length = duration(lengthMs, 0);
  const longer = `an outage of ${listed(names)} of more than ${length}`;
  if (closed + refused === 0) {
    const idle = `an outage of ${listed(names)} that an idle service notices`;
    return proved('it had no connection, and asked for none', [idle]);
  }
  const seen = `${counted(closed, 'connection')} closed and ${refused} refused in ${length}`;
  return proved(seen, [longer]);
}
