/** One kind of subject may be published from several places in a service's code. Each gets a point. */
import { maxOf, minOf, sumOf } from '../../../base/collections.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import { placeIn } from './goal.js';
import { groupBy, isAt, siteText, sitesIn, type Site } from './sites.js';

/** For one handler. */
const PUBLISHES_MAX = 4;

/** Leaves out the start of the service, and splits a site by the kind of message that it finished next. */
export function byHandler(
  site: Site<TimedStep>,
  steps: readonly TimedStep[],
  { streams }: Baseline,
): Site<TimedStep>[] {
  if (!isPublishing(site.steps)) return [site];
  const kinds = sitesIn(inputsIn(steps), streams);
  const ends = endsAfter(steps);
  const handlerOf = (at: number): string =>
    `${kinds.findIndex(({ where }) => isAt(where, ends.get(site.steps[at]!)!))}`;
  const later = new Set(afterStart(site.steps, steps));
  const all = [...site.steps.keys()].filter((at) => later.has(site.steps[at]!));
  const inHandlers = all.filter((at) => ends.has(site.steps[at]!));
  const groups = [...groupBy(inHandlers, handlerOf).values()];
  if (all.length === 0) return [site];
  return (groups.length < 2 ? [all] : groups).map((own) => ({
    where: site.where,
    steps: own.map((at) => site.steps[at]!),
    places: own.map((at) => site.places[at]!),
  }));
}

/**
 * A handler may publish several times at one site, each time with other code. These distances from the
 * first point meet each of them, whether the handlers take turns or run side by side.
 */
export function offsetsIn(
  { steps: own }: Site<TimedStep>,
  steps: readonly TimedStep[],
  { streams }: Baseline,
): number[] {
  if (!isPublishing(own)) return [0];
  const inputs = inputsIn(steps);
  const ends = endsAfter(steps);
  if (2 * own.filter((step) => ends.has(step)).length < own.length)
    return withoutEnds(own.length, sitesIn(inputs, streams));
  const untilMs = steps.findLast(({ handling }) => handling !== undefined)?.atMs ?? 0;
  const members = new Set(
    own.filter(({ atMs }) => atMs >= (inputs[0]?.atMs ?? 0) && atMs <= untilMs),
  );
  const runs: TimedStep[][] = [[]];
  for (const step of steps) {
    if (members.has(step)) runs.at(-1)!.push(step);
    else if (step.handling !== undefined) runs.push([]);
  }
  const longest = runs.reduce((one, other) => (other.length > one.length ? other : one));
  const fewestInputs = minOf(sitesIn(inputs, streams).map(({ places }) => places.length));
  const each =
    Math.min(PUBLISHES_MAX, longest.length, Math.round(members.size / fewestInputs)) || 1;
  const share = Math.floor(own.length / each);
  const stride = share - ((share - 1) % each);
  // Only some messages need these.
  const occasional =
    members.size % fewestInputs === 0 || longest.length > PUBLISHES_MAX ? [] : longest.slice(each);
  const first = placeIn(own.length, 0) - 1;
  return [
    ...Array.from({ length: each }, (_, nth) => nth * stride),
    ...occasional.map((step) => (own.indexOf(step) - first + own.length) % own.length),
  ];
}

/**
 * No ack follows the publishes of an ordered consumer or of a relay. If they are as many as the messages
 * of a kind or of all, or a multiple of that, the kinds may take turns or come one after the other.
 */
function withoutEnds(count: number, kinds: readonly Site<TimedStep>[]): number[] {
  const sizes = kinds.map(({ steps }) => steps.length);
  const messages = [sumOf(sizes, (size) => size), ...sizes].find((size) => count % size === 0);
  if (messages === undefined) return [0];
  const each = Math.min(PUBLISHES_MAX, count / messages);
  const shared = sizes.includes(messages) ? 1 : Math.min(PUBLISHES_MAX, kinds.length);
  const run = (from: number, length: number): number[] =>
    Array.from({ length }, (_, at) => from + at);
  const later = run(1, shared - 1).flatMap((nth) => run(Math.floor((nth * count) / shared), each));
  return [...new Set([...run(0, Math.min(PUBLISHES_MAX, each * shared)), ...later])];
}

/** The sites whose publishes cannot all be told apart, in words. */
export function mixedPublishes({ services, streams }: Baseline): string[] {
  return services.flatMap(({ steps }) => {
    const inputs = inputsIn(steps);
    const kinds = sitesIn(inputs, streams).length;
    const publishes = steps.filter(({ kind }) => kind === 'publish');
    const ends = endsAfter(steps);
    return sitesIn(publishes, streams).flatMap(({ where, steps: all }) => {
      const own = afterStart(all, steps);
      const inHandlers = own.filter((step) => ends.has(step));
      const perEnd = groupBy(
        inHandlers,
        (step) => `${ends.get(step)!.service} ${ends.get(step)!.atMs}`,
      );
      const most = maxOf(Array.from(perEnd.values(), ({ length }) => length));
      const mayDiffer = kinds > 1 || inHandlers.length > inputs.length;
      // If handlers take turns, publishes come before each end.
      const isMixed = most > PUBLISHES_MAX || (most > 1 && perEnd.size < inputs.length);
      const isLoose =
        inHandlers.length === 0
          ? inputs.length > 0 && own.length > 1 && (kinds > 1 || own.length !== inputs.length)
          : inHandlers.length < own.length;
      if (isLoose)
        return `each publish on ${siteText(where)}, because no ack shows whose some of them are`;
      return isMixed && mayDiffer
        ? `each publish of a handler on ${siteText(where)}, because they are many or overlap`
        : [];
    });
  });
}

/** Those from the first message on that the service received, if it received any. */
function afterStart(own: readonly TimedStep[], steps: readonly TimedStep[]): TimedStep[] {
  const fromMs = inputsIn(steps)[0]?.atMs ?? 0;
  return own.filter(({ atMs }) => atMs >= fromMs);
}

/** For each step at which its instance had a message in hand, the next step that finished one. */
function endsAfter(steps: readonly TimedStep[]): Map<TimedStep, TimedStep> {
  const ends = new Map<TimedStep, TimedStep>();
  const next = new Map<string, TimedStep>();
  for (const step of steps.toReversed()) {
    if (step.handling !== undefined) next.set(step.service, step);
    const end = next.get(step.service);
    if (end !== undefined && step.atMs >= end.handling!.receivedMs) ends.set(step, end);
  }
  return ends;
}

function isPublishing([first]: readonly TimedStep[]): boolean {
  return first!.kind === 'publish' || first!.kind === 'publishAck';
}
