/** Restarts one server after the other. While its server is away, a service has to move and to work. */
import { pushAll } from '../../../../base/collections.js';
import { beyondLimit } from '../../../../base/duration-text.js';
import { LockstepError } from '../../../../base/errors.js';
import { counted, listed } from '../../../../base/text.js';
import { parsePositiveDuration } from '../../../../base/units.js';
import { poll } from '../../../../io/waits.js';
import { isReplicated, placementOf } from '../../../../nats/jetstream/descriptions.js';
import { listConsumers } from '../../../../testbed/client.js';
import { MET, seenInError } from '../../../../testbed/until.js';
import { INPUTS, type Step } from '../../proxy/traffic.js';
import type { Service } from '../../service.js';
import { awaitWork, lookForWork, type Demand } from '../await-work.js';
import {
  asHarness,
  missed,
  proved,
  siblingsOf,
  UNTIMED_MS_MAX,
  type Injection,
  type Observed,
  type Proof,
} from '../injection.js';
import { Absences } from './absence.js';
import { situationsOfUpgrade, workOnMixedVersions, type MixedWork } from './upgrade.js';

export const AFTER_NOTICE = 'a message after a lame-duck notice';

const MOVE_WITHIN = '45s';
/** By default, clients wait 2 s between two attempts. */
const RECONNECT_MS = 5_000;
/** A client that knows other servers tries them before it has spent both on one. */
const STAYS_MAX = { attempts: 5, ms: 10_000 };
/** By default, a server keeps its clients this long after its notice. */
const GRACE_PERIOD = { withinMs: 10_000, everyMs: 20 };

interface Turn {
  readonly server: string;
  readonly absences: Absences;
}

interface RollingRestart extends Observed {
  /** The services that lost their server, those that took another, and those that worked there. */
  readonly left: ReadonlySet<string>;
  readonly moved: ReadonlySet<string>;
  readonly worked: ReadonlySet<string>;
  /** Those of which an instance moved twice. */
  readonly movedAgain: ReadonlySet<string>;
  /** The services of which a connection stayed without a server. */
  readonly partly: ReadonlySet<string>;
  /** Those that had a part of their connections for long, which `recoverWithin` does not count. */
  readonly untimed: ReadonlySet<string>;
  /** The streams and consumers that were away with a server. */
  readonly single: ReadonlySet<string>;
  /** The services that received a message between a lame-duck notice and the end of that server. */
  readonly metNotice: ReadonlySet<string>;
  /** After each upgrade but the last, whether a service has worked. */
  readonly mixed: readonly MixedWork[];
}

/**
 * Errors: checkFailed or timeout, if a service stays without a server; harness.
 *
 * @internal
 */
export async function restartInTurn(on: Injection): Promise<RollingRestart> {
  const { services, servers, parts } = on;
  const [left, moved, worked, partly, single] = [
    new Set<string>(),
    new Set<string>(),
    new Set<string>(),
    new Set<string>(),
    new Set<string>(),
  ];
  const moves: Service[] = [];
  const [warned, metNotice, untimed] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const mixed: MixedWork[] = [];
  let restarted = 0;
  using absences = new Absences(services);
  for (const server of inTurn(on)) {
    const hit = services.filter(({ proxies }) => proxies.connected.includes(server));
    const movers =
      parts.servers.length === 1 ? [] : hit.filter(({ knowsAllServers }) => knowsAllServers);
    const away = movers.length === 0 ? [] : await asHarness(onlyOn(server, on));
    for (const { group } of hit) left.add(group);
    for (const name of away) single.add(name);
    const counts = movers.map(({ proxies }) => proxies.connections);
    absences.watch(movers);
    const unwarned = movers.filter(({ group }) => !warned.has(group));
    if (on.point.amidMessages === true && unwarned.length > 0 && away.length === 0) {
      for (const { group } of unwarned) warned.add(group);
      for (const { group } of await sendAfterNotice(unwarned, server, on)) metNotice.add(group);
    }
    await asHarness(servers.stopForRestart(server));
    const sinceMs = Date.now();
    await Promise.all(
      movers.map(async (service, at) => {
        await untilMoved(service, counts[at]!, { server, absences }, on);
        if (counts[at]! > 1 && Date.now() - sinceMs > UNTIMED_MS_MAX) untimed.add(service.group);
      }),
    );
    // That message or its ack may have been lost with the connection.
    if (warned.size > 0) on.helpNow();
    for (const [at, service] of movers.entries()) {
      if (service.proxies.connections < counts[at]!) partly.add(service.group);
      moved.add(service.group);
      moves.push(service);
      if (away.length > 0 || parts.traffic.isOpaque || worked.has(service.group)) continue;
      if (await worksWithout(server, service, sinceMs, on)) worked.add(service.group);
    }
    await asHarness(servers.start(server).then(() => servers.untilHealthy()));
    for (const service of moves) requirePresence(service, { server, absences }, on);
    if (servers.upgrades && ++restarted < parts.servers.length)
      pushAll(mixed, await workOnMixedVersions(restarted, on));
  }
  return {
    endedMs: Date.now(),
    left,
    moved,
    movedAgain: new Set(
      moves.filter((each, at) => moves.indexOf(each) < at).map(({ group }) => group),
    ),
    worked,
    partly,
    untimed,
    single,
    metNotice,
    mixed,
  };
}

/** False: the test had no work for it. Errors: checkFailed, timeout. */
async function worksWithout(
  server: string,
  service: Service,
  sinceMs: number,
  on: Injection,
): Promise<boolean> {
  const services = [service, ...siblingsOf(service, on.services)];
  const names = services.map(({ name }) => name);
  const what = `${service.name} to work while ${server} is away`;
  const workSince = (ms: number): Demand => ({
    what,
    services,
    isMet: () => on.recovery.hasWorked(names, ms),
  });
  const onDelay = (ms: number): void =>
    requireRecovery(ms, `new messages waited for ${service.name} while ${server} was away`, on);
  const timing = on.options.recoverWithin === undefined ? {} : { onDelay };
  if (!(await awaitWork({ ...workSince(sinceMs), ...timing }, on))) return false;
  // A pull request from before its pause can have brought that message.
  await awaitWork({ ...workSince(Date.now()), ...timing }, on);
  return true;
}

/** A server with clients comes next, so that they have to move a second time. */
function* inTurn({ services, parts }: Injection): Generator<string> {
  const left = [...parts.servers];
  const isUsed = (server: string): boolean =>
    services.some(({ proxies }) => proxies.connected.includes(server));
  while (left.length > 0) yield left.splice(Math.max(0, left.findIndex(isUsed)), 1)[0]!;
}

/**
 * Returns those that received a message after the notice. The proxy gives that ahead of the server:
 * the server's own comes amid leader changes, which can outlast the second for which it keeps its clients.
 */
async function sendAfterNotice(
  services: readonly Service[],
  server: string,
  on: Injection,
): Promise<Service[]> {
  const { gate, parts, circumstances } = on;
  const until = (isMet: () => boolean | Promise<boolean>): Promise<unknown> =>
    poll(GRACE_PERIOD, async () => parts.signal.aborted || isMet());
  await until(() => gate.waiting > 0);
  const warned = services.filter(({ proxies }) => proxies.giveNotice(server));
  if (warned.length === 0) return [];
  parts.faults.add({ fault: 'lame-duck notice', on: server });
  const from = parts.traffic.steps.length;
  if (gate.letOneThrough() === null) return [];
  const received = (): Step[] =>
    parts.traffic.steps
      .slice(from)
      .filter(
        ({ service, kind }) => INPUTS.includes(kind) && warned.some(({ name }) => name === service),
      );
  // The stop could take its ack along, and the redelivery would make up for work that was skipped.
  await until(
    async () =>
      received().length > 0 && (await lookForWork(warned, on).catch(seenInError)) === null,
  );
  const steps = received();
  circumstances.afterNotice = [...circumstances.afterNotice, ...steps];
  return warned.filter(({ name }) => steps.some(({ service }) => service === name));
}

/** @internal */
export function workedElsewhere(seen: RollingRestart, on: Injection): Proof {
  const { point, options } = on;
  const { left, moved, movedAgain, worked, partly, single, metNotice } = seen;
  if (left.size === 0) return missed('noEffect', 'no service was connected');
  const stayed = [...left].filter((name) => !moved.has(name));
  const idle = [...moved].filter((name) => !worked.has(name));
  const why = single.size === 0 ? '' : ` (one replica: ${listed([...single])})`;
  const unmet =
    metNotice.size === 0
      ? [AFTER_NOTICE]
      : [...moved].filter((name) => !metNotice.has(name)).map(noticeTo);
  const upgrade = situationsOfUpgrade(seen.mixed, on);
  const notTested = [
    ...(stayed.length === 0 ? [] : [`a move to another server by ${listed(stayed)} (one URL)`]),
    ...Array.from(partly, (name) => `a connection of ${name} that did not move to another server`),
    ...(options.recoverWithin === undefined ? [] : Array.from(seen.untimed, untimedMoveOf)),
    ...idle.map((name) => workOf(name) + why),
    ...[...moved].filter((name) => !movedAgain.has(name)).map(secondMoveOf),
    ...(point.amidMessages === true ? unmet : []),
    ...upgrade.notTested,
  ];
  const tested = [
    ...[...worked].map(workOf),
    ...[...movedAgain].map(secondMoveOf),
    ...[...metNotice].map(noticeTo),
    ...upgrade.tested,
  ];
  const least = moved.size > 0 ? 'it moved to another server' : 'it lost its server';
  return {
    ...proved(worked.size > 0 ? 'it worked while its server was away' : least, notTested),
    tested,
  };
}

function workOf(service: string): string {
  return `work of ${service} while a server is away`;
}

function untimedMoveOf(service: string): string {
  return `recoverWithin while some connections of ${service} had moved to another server, and others not yet`;
}

function noticeTo(service: string): string {
  return `${AFTER_NOTICE} to ${service}`;
}

function secondMoveOf(service: string): string {
  return `a second move of ${service} to another server`;
}

/** Waits until it has as many connections as before. Errors: checkFailed, timeout. */
function untilMoved(
  service: Service,
  count: number,
  { server, absences }: Turn,
  on: Injection,
): Promise<void> {
  const { parts } = on;
  const { name, proxies } = service;
  const before = proxies.refusals.get(server)!;
  const fromMs = Date.now();
  return parts.patience.until(`${name} to move to another server`, { within: MOVE_WITHIN }, () => {
    requirePresence(service, { server, absences }, on);
    const attempts = proxies.refusals.get(server)! - before;
    const open = proxies.connected.includes(server) ? 0 : proxies.connections;
    // It may have closed one of its connections on purpose.
    const isContent = open > 0 && attempts === 0 && Date.now() - fromMs > RECONNECT_MS;
    if (open >= count || isContent || !service.isUp || parts.signal.aborted) return MET;
    const tried =
      attempts === 0
        ? 'is closed, and has tried no server since'
        : `has tried it ${counted(attempts, 'time')}, but no other server`;
    const seen = `${server} is away, and a connection of ${name} ${tried}`;
    if (attempts < STAYS_MAX.attempts * count || Date.now() - fromMs < STAYS_MAX.ms)
      return { seen };
    throw new LockstepError('checkFailed', `${seen}: give each client all URLs of NATS_URL`);
  });
}

/** Errors: checkFailed. */
function requirePresence(service: Service, { server, absences }: Turn, on: Injection): void {
  const what = `${service.name} had no connection in the restart of ${server}`;
  requireRecovery(absences.longestMsOf(service), what, on);
}

/** The restart waits for its services, so their recovery lies within the fault. Errors: checkFailed. */
function requireRecovery(
  ms: number,
  what: string,
  { options: { recoverWithin } }: Injection,
): void {
  if (recoverWithin === undefined) return;
  const limitMs = parsePositiveDuration('recoverWithin', recoverWithin);
  if (ms > limitMs)
    throw new LockstepError('checkFailed', `for ${beyondLimit(ms, limitMs)} ${what}`);
}

/** The streams and consumers that no other server has. */
async function onlyOn(server: string, { parts: { client } }: Injection): Promise<string[]> {
  const streams = await client.requestWithRetries(async (admin) => {
    const names = await admin.streamNames();
    return Promise.all(names.map(async (name) => ({ name, info: await admin.streamInfo(name) })));
  });
  const consumers = await client.requestWithRetries(listConsumers);
  const titled = consumers.map(({ stream, info }) => ({ name: `a consumer of ${stream}`, info }));
  return [...streams, ...titled]
    .filter(({ info }) => !isReplicated(info) && placementOf(info).leader === server)
    .map(({ name }) => name);
}
