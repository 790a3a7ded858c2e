/** A service that only publishes may get its work through a database, and so also while it is cut off from NATS. */
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import { atRestBefore } from './between-messages.js';
import type { PointFinder } from './goal.js';
import { isTurnedDown } from './paths.js';
import { isRead } from './request-points.js';
import { numbersOf } from './sends.js';
import { kindNamesOf, siteText, sitesIn, withoutIds } from './sites.js';
import { clientsIn } from './work-points.js';

/** Each costs a long outage. */
const KINDS_MAX = 3;

/**
 * A relay may wait at its first publish, so each kind gets a partition. Nothing shows which message causes
 * a publish, so these points go by their order, and the later messages follow in the same partition.
 */
export function alsoForRelays(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { baseline } = setting;
    const points = relaysIn(baseline).flatMap((relay) =>
      likelyCauses(relay, baseline).map((number) => atRestBefore(number, relay, baseline)),
    );
    return [...goals, ...points.map((point) => ({ points: [{ ...point, amidMessages: true }] }))];
  };
}

/**
 * What relays publish, and no partition is known to have put off, in words.
 *
 * @param tested  the situations that the trials have made
 */
export function relaysLeftOut(baseline: Baseline, tested: ReadonlySet<string>): string[] {
  const kindNames = kindNamesOf(baseline);
  return relaysIn(baseline).flatMap((relay) => {
    const { name } = relay;
    return sitesIn(publishesOf(relay), baseline.streams)
      .filter(({ steps }) => {
        const subjects = [...new Set(steps.map(({ subject }) => subject))];
        const names =
          subjects.length === 1 ? subjects : subjects.map((each) => withoutIds(each, kindNames));
        return !names.some((subject) => tested.has(putOffText(subject, name)));
      })
      .map(({ where }) => `new work for ${siteText(where)} while ${name} is disconnected`);
  });
}

/** The situations that a relay's first publish after a partition shows. Its subject may have an id. */
export function putOff({ subject }: Step, relay: string, kindNames: ReadonlySet<string>): string[] {
  return [subject, withoutIds(subject, kindNames)].map((each) => putOffText(each, relay));
}

function putOffText(subject: string, relay: string): string {
  return `a publish of ${relay} on ${subject} that waited for the end of a partition`;
}

function relaysIn(baseline: Baseline): KnownService[] {
  return clientsIn(baseline).filter(
    ({ steps }) => steps.length > 0 && inputsIn(steps).length === 0,
  );
}

/** The numbers of the test's messages, one for each kind. Its first publish may make it connect, and the last message has to wait. */
function likelyCauses(relay: KnownService, baseline: Baseline): number[] {
  const { sentBefore = 0 } = relay;
  const spare = (number: number): boolean => number > sentBefore && number < baseline.sentByTest;
  const writes = writesIn(baseline).filter((number) => number > sentBefore);
  const publishes = publishesOf(relay);
  const numbers = sitesIn(publishes, baseline.streams).flatMap(({ steps }) => {
    const places = steps.map((step) => publishes.indexOf(step)).filter((at) => at > 0);
    const causes = places.flatMap(
      (at) => writes[Math.floor((at * writes.length) / publishes.length)] ?? [],
    );
    return causes.find(spare) ?? [];
  });
  return numbers.length === 0
    ? [baseline.sentByTest - 1].filter(spare)
    : [...new Set(numbers)].slice(0, KINDS_MAX);
}

/** The numbers of the test's messages that may have changed something, in order. */
function writesIn({ services, sends }: Baseline): number[] {
  const numberOf = numbersOf(services, sends);
  const numbers = services
    .flatMap(({ steps }) => steps.filter(({ handling }) => handling !== undefined))
    .filter((step) => !isRead(step) && !isTurnedDown(step) && step.among !== 'duplicates')
    .flatMap((step) => numberOf(step) ?? []);
  return [...new Set(numbers)].sort((one, other) => one - other);
}

function publishesOf({ steps, readyMs = 0 }: KnownService): TimedStep[] {
  return steps.filter(({ kind, atMs }) => kind === 'publish' && atMs >= readyMs);
}
