/** The points at the exchanges of a service with its dependencies, from a trial with paced messages. */
import { minOf } from '../../../base/collections.js';
import { counted } from '../../../base/text.js';
import type { Exchange } from '../outside/exchanges.js';
import { INPUTS, type TimedStep } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import { inputsIn } from './blind-spots.js';
import { fits, shapesOf, type Shape } from './exchange-shapes.js';
import { AFTERMATH_MS } from './pacer.js';
import { absent, idlePoint, type Absence, type Goal, type PointFinder } from './points.js';
import { sitesIn, type Site } from './sites.js';

/** For each kind of message, and for the work outside handlers. Of more, the first and the last count. */
const EXCHANGES_MAX = 16;
/** A loop sends many equal requests. */
const EQUAL_MAX = 2;
/** How much of a long test, a long handler and the work outside handlers is looked at. */
const SAMPLE = { messages: 20, exchanges: 500, background: 5_000 };

/** What a service asks of one dependency. */
interface Use {
  readonly service: KnownService;
  readonly dependency: string;
  /** For each kind of message that needs it, in the order of the exchanges. */
  readonly handlers: readonly (readonly Goal[])[];
  readonly background: readonly Goal[];
}

export const atExchanges: PointFinder = ({ baseline }) =>
  unlessUnused(baseline, ({ handlers, background }) => [...handlers, background].flatMap(ends));

/** At the first exchange of each kind of message, and while the service is idle. */
export const forOutages: PointFinder = ({ baseline }) =>
  unlessUnused(baseline, ({ service, dependency, handlers }) => [
    ...handlers.flatMap((goals) => goals.slice(0, 1)),
    ...idlePoint(service, baseline).map((point) => ({ points: [{ ...point, dependency }] })),
  ]);

/** The exchanges that get no point, in words. */
export function exchangesLeftOut(baseline: Baseline): string[] {
  return usesIn(baseline).flatMap(({ service, dependency, handlers, background }) => {
    const count = [...handlers, background].flatMap((goals) => goals.slice(EXCHANGES_MAX)).length;
    return count === 0
      ? []
      : `${counted(count, 'further exchange')} of ${service.name} with ${dependency}`;
  });
}

function unlessUnused(
  baseline: Baseline,
  goalsOf: (use: Use) => readonly Goal[],
): Goal[] | Absence {
  const goals = usesIn(baseline).flatMap(goalsOf);
  if (goals.length > 0) return goals;
  return absent(
    baseline.dependencies.length === 0
      ? 'the test has no nats.dependency()'
      : 'no service used a dependency for its work',
  );
}

function usesIn(baseline: Baseline): Use[] {
  return (baseline.paced ?? baseline).services.flatMap((service) =>
    baseline.dependencies.flatMap((dependency) => {
      const exchanges = service.exchanges.filter((each) => each.dependency === dependency);
      if (exchanges.length === 0) return [];
      const where = { service: service.name, dependency };
      const inputs = inputsIn(service.steps);
      const handlers = sitesIn(inputs, baseline.streams)
        .map((site) => handlerGoals(site, service.steps, exchanges, where))
        .filter(({ length }) => length > 0);
      const known = handlers.flat().map(({ shape }) => shape!);
      return {
        service,
        dependency,
        handlers,
        background: backgroundGoals(exchanges, known, where),
      };
    }),
  );
}

/** The exchanges that most messages of the site need, as they were for a typical one. */
function handlerGoals(
  site: Site<TimedStep>,
  steps: readonly TimedStep[],
  exchanges: readonly Exchange[],
  where: { readonly service: string; readonly dependency: string },
): Goal[] {
  const all = site.steps
    .slice(0, SAMPLE.messages)
    .map((input, at) => ({ nth: site.places[at]!, own: exchangesFor(input, steps, exchanges) }));
  // The first message opens connections and prepares statements, and the last leaves no later work.
  const usual = all.length > 2 ? all.slice(1, -1) : all.slice(-1);
  const count = usual.map(({ own }) => own.length).sort((one, other) => one - other)[
    usual.length >> 1
  ];
  const { nth, own } = usual.find((each) => each.own.length === count)!;
  return shapesOf(own).flatMap((shape) => {
    const places = usual.flatMap((each) => placesOf(shape, each.own)[shape.nth - 1] ?? []);
    const isInLoop = shape.nth > EQUAL_MAX && shape.nth < placesOf(shape, own).length;
    if (isInLoop || 2 * places.length < usual.length) return [];
    return { points: [{ ...where, ...site.where, nth, exchange: commonest(places) }], shape };
  });
}

function placesOf(shape: Shape, exchanges: readonly Exchange[]): number[] {
  return exchanges.flatMap((each, at) => (fits(each, shape) ? at + 1 : []));
}

/** A poll shifts a place only now and then, and always upwards. */
function commonest(places: readonly number[]): number {
  const count = (place: number): number => places.filter((each) => each === place).length;
  return places.toSorted((one, other) => count(other) - count(one) || one - other)[0]!;
}

/** From the arrival of a message until the next one, but not long after its end. */
function exchangesFor(
  input: TimedStep,
  steps: readonly TimedStep[],
  exchanges: readonly Exchange[],
): Exchange[] {
  const later = steps.filter(({ service, atMs }) => service === input.service && atMs > input.atMs);
  const endMs =
    later.find((each) => each.label === input.label && each.handling)?.atMs ?? input.atMs;
  const next = later.find(({ kind, atMs }) => INPUTS.includes(kind) && atMs > endMs);
  const untilMs = minOf([next?.atMs ?? Infinity, endMs + AFTERMATH_MS]);
  return exchanges
    .filter(
      ({ service, atMs }) => service === input.service && atMs >= input.atMs && atMs < untilMs,
    )
    .slice(0, SAMPLE.exchanges);
}

/**
 * The other exchanges that came more than once: those of a poll, of a path that few messages take, or
 * of requests that lockstep does not see.
 */
function backgroundGoals(
  exchanges: readonly Exchange[],
  known: readonly Shape[],
  where: { readonly service: string; readonly dependency: string },
): Goal[] {
  const own = exchanges
    .filter(({ service }) => service === exchanges[0]!.service)
    .slice(0, SAMPLE.background);
  const shapes = [...known];
  const goals: Goal[] = [];
  for (const [at, exchange] of own.entries()) {
    if (shapes.some((shape) => fits(exchange, shape))) continue;
    const size = { bytes: exchange.bytes, after: exchange.previous?.bytes ?? null };
    const again = own.findIndex((other, place) => place > at && fits(other, size));
    if (again < 0) continue;
    const shape = { ...size, nth: 2 };
    shapes.push(shape);
    goals.push({
      points: [{ ...where, at: 'ready', exchange: again + 1 }],
      shape,
      mayNotRecur: true,
    });
  }
  return goals;
}

function ends(goals: readonly Goal[]): readonly Goal[] {
  const half = EXCHANGES_MAX / 2;
  return goals.length <= EXCHANGES_MAX ? goals : [...goals.slice(0, half), ...goals.slice(-half)];
}
