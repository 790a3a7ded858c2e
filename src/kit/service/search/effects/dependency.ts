/** Makes a dependency fail a service: in one exchange, or by being away for a while. */
import { setImmediate } from 'node:timers/promises';
import { counted, duration, listed } from '../../../../base/text.js';
import { sumOf } from '../../../../base/collections.js';
import { parsePositiveDuration } from '../../../../base/units.js';
import { passes } from '../../../../io/waits.js';
import { timestamp } from '../../clock.js';
import type { Dependency } from '../../outside/dependency.js';
import { inputsIn, type StepKind, type Traffic } from '../../proxy/traffic.js';
import type { ArmOptions } from '../fault-point.js';
import { isBeforeWork } from '../holds.js';
import { missed, proved, type Injection, type Observed, type Proof } from '../injection.js';

/** Longer than the quick retries of most frameworks. */
const OUTAGE = '5s';
/** A client has seen the close by then, unless it does not look. */
const CLOSED_WITHIN_MS = 200;
/** After these steps nobody sends the message again. */
const FINAL: readonly StepKind[] = ['ack', 'term', 'reply', 'message'];

interface IdleClose extends Observed {
  readonly names: readonly string[];
  readonly closed: number;
  /** How many of them awaited a response. */
  readonly asking: number;
}

interface Outage extends IdleClose {
  readonly lengthMs: number;
  /** How many messages the service had in hand or received during it. */
  readonly messages: number;
  readonly isRefusing: boolean;
}

export function outageMsOf({ outageFor = OUTAGE }: ArmOptions): number {
  return parsePositiveDuration('outageFor', outageFor);
}

/**
 * The proxy breaks the connection of an exchange that is withheld.
 *
 * @internal
 */
export function breakExchange({ service, exchange, point, parts }: Injection): Promise<Observed> {
  exchange!.ending = point.orderly === true ? 'close' : 'reset';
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
  const cut = `the connection ${point.orderly === true ? 'closed' : 'broke'}`;
  const end = point.fault.startsWith('kill') ? 'the process ended' : cut;
  const seen =
    lost.part === 'request'
      ? `the request had not reached ${dependency}`
      : `${dependency} had responded`;
  return proved(`${seen} when ${end}`);
}

/** @internal */
export async function interrupt(on: Injection): Promise<Outage | IdleClose> {
  // By then the proxy has written the response, and has not read the next request.
  if (on.point.begins === 'afterResponse') await setImmediate();
  const wanted = on.exchange?.dependency ?? on.point.dependency;
  const own = on.dependencies.filter(({ name }) => name === (wanted ?? name));
  return await (on.point.idleClose === true ? closeIdle(own, on) : takeAway(own, on));
}

export function wasInterrupted(seen: Outage | IdleClose, on: Pick<Injection, 'point'>): Proof {
  if (seen.names.length === 0) return missed('noEffect', 'the test has no such dependency');
  return 'lengthMs' in seen ? wasAway(seen, on) : wasClosed(seen, on);
}

async function closeIdle(own: readonly Dependency[], on: Injection): Promise<IdleClose> {
  const { parts, service } = on;
  const fromMs = timestamp();
  const names = own.map(({ name }) => name);
  const asking = askingIn(on);
  const closed = sumOf(own, (each) => each.closeConnections());
  const injection = { fault: 'disconnect', on: service.name, detail: ` from ${listed(names)}` };
  parts.faults.add(injection, parts.traffic.lastAcked);
  await passes(CLOSED_WITHIN_MS, parts.signal);
  expectRetries(on, fromMs);
  return { endedMs: Date.now(), names, closed, asking };
}

function wasClosed(
  { names, closed, asking }: IdleClose,
  { point }: Pick<Injection, 'point'>,
): Proof {
  const text = `${counted(closed, 'connection')} closed, and none refused`;
  if (point.begins !== undefined)
    return proved(
      text,
      closed > asking ? [] : [`${listed(names)} closing a connection between two calls`],
    );
  const idle = `${listed(names)} closing an idle connection of ${point.service ?? 'a service'}`;
  return closed > asking ? { ...proved(text), tested: [idle] } : proved(text, [idle]);
}

async function takeAway(own: readonly Dependency[], on: Injection): Promise<Outage> {
  const { exchange, options, gate, parts, service, services } = on;
  const lengthMs = outageMsOf(options);
  const names = own.map(({ name }) => name);
  const fromMs = timestamp();
  const instances = services.filter(({ group }) => group === service.group);
  const inHand = instances.flatMap(({ proxies }) => proxies.observer.process.inHand.steps);
  const asking = askingIn(on);
  const ends = own.map((dependency) => dependency.takeAway());
  const healed = own.map(({ name }) =>
    parts.faults.add({ fault: 'outage', on: name }, parts.traffic.lastAcked),
  );
  // An idle service meets the outage with its next message.
  if (exchange === null && (await passes(lengthMs / 10, parts.signal))) gate.letOneThrough();
  await passes(exchange === null ? 0.9 * lengthMs : lengthMs, parts.signal);
  expectRetries(on, fromMs);
  const received = inputsIn(parts.traffic.steps).filter(
    (step) => step.atMs >= fromMs && instances.some(({ name }) => name === step.service),
  );
  const absences = await Promise.all(ends.map((end) => end()));
  for (const heal of healed) heal();
  return {
    endedMs: Date.now(),
    names,
    lengthMs,
    closed: sumOf(absences, ({ closed }) => closed),
    asking,
    messages: new Set([...inHand, ...received].map(({ label }) => label)).size,
    isRefusing: absences.every(({ isRefusing }) => isRefusing),
  };
}

function askingIn({ services }: Injection): number {
  return sumOf(services, ({ proxies }) => proxies.observer.process.asking.size);
}

/** No error of a client can be seen, so each service may have met one at the last moment. */
function expectRetries({ services, parts }: Injection, fromMs: number): void {
  for (const { name, proxies } of services)
    proxies.observer.process.onDependencyFailure(null, mayOweWork(name, parts.traffic, fromMs));
}

/**
 * Whether an outage since this time may have left work that only the service's own retry will do.
 * False if it uses dependencies only in handlers, and each message since then will come again.
 *
 * @internal
 */
export function mayOweWork(name: string, traffic: Traffic, sinceMs: number): boolean {
  const readyMs = traffic.readyMs.get(name) ?? 0;
  const own = traffic.exchanges.all.filter(
    ({ service, atMs }) => service === name && atMs >= readyMs,
  );
  return (
    own.length === 0 ||
    own.some(({ label }) => label === null) ||
    traffic.steps.some(
      ({ service, kind, atMs }) => service === name && atMs >= sinceMs && FINAL.includes(kind),
    )
  );
}

function wasAway(
  { names, lengthMs, closed, asking, messages, isRefusing }: Outage,
  { point }: Pick<Injection, 'point'>,
): Proof {
  if (!isRefusing) return missed('noEffect', `the port of ${listed(names)} refused no connection`);
  const length = duration(lengthMs, 0);
  const longer = `an outage or a hang of ${listed(names)} of more than ${length}`;
  const idle = `an outage of ${listed(names)} that closes an idle connection of ${point.service ?? 'a service'}`;
  const seen = `${counted(closed, 'connection')} closed, and the port refused new ones for ${length}`;
  const text = `${seen}, which ${counted(messages, 'message')} met`;
  if (point.begins !== undefined) return proved(text, [longer]);
  // Before its first message a service need not have a connection.
  if (!isBeforeWork(point)) {
    const isUnmet = point.at === 'idle' && messages === 0;
    const gaps = [
      longer,
      ...(isUnmet ? [`a message during each idle outage of ${listed(names)}`] : []),
    ];
    return closed > asking
      ? { ...proved(text, gaps), tested: [idle] }
      : proved(text, [...gaps, idle]);
  }
  const first = `an outage of ${listed(names)} at the first message of ${point.service ?? 'a service'}`;
  return proved(text, messages > 0 ? [longer] : [longer, first]);
}
