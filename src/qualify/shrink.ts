/**
 * Shrinks a finding to one stream and the fewest faults. Real servers do not repeat a run, so every
 * step is tried several times, and the result is how often the smallest scenario failed again.
 */
import { isMemberKind, isOfLeaders } from '../scenario/faults/catalog.js';
import { originsOf } from './config.js';
import { findingsOf, type Finding } from './findings.js';
import type { ExplicitScenario } from './plan.js';
import type { StreamsRun } from './run.js';
import type { StreamFault } from './schema.js';
import { consumerNameOf } from './workloads/consumer-config.js';

/** Runs of each smaller scenario, and of the smallest one for its rate. */
const TRIES = 2;
const REPEATS = 5;

export interface Shrunk {
  /** A failed run of the smallest scenario. */
  readonly run: StreamsRun;
  readonly finding: Finding;
  /** How many repeats of that scenario failed in the same way, of those that ended. */
  readonly failed: number;
  readonly repeats: number;
  /** False: the time limit or a signal came before every fault was tried. */
  readonly isMinimal: boolean;
}

/** Null: the time is over, or a signal ended the run. */
export type RunScenario = (scenario: ExplicitScenario) => Promise<StreamsRun | null>;

export async function shrink(
  first: Pick<Shrunk, 'run' | 'finding'>,
  run: RunScenario,
): Promise<Shrunk> {
  const { stream, symptom } = first.finding;
  const isSame = (other: Finding): boolean => other.stream === stream && other.symptom === symptom;
  let best: Shrunk = {
    run: first.run,
    finding: first.finding,
    failed: 0,
    repeats: 0,
    isMinimal: true,
  };
  /** Returns `best` with the rate of this scenario, and with its failure if there was one. */
  const repeat = async (scenario: ExplicitScenario, times: number): Promise<Shrunk> => {
    const runs = await Promise.all(Array.from({ length: times }, () => run(scenario)));
    const ended = runs.filter((each) => each !== null);
    const failures = ended.flatMap((each) => {
      const finding = findingsOf(each.summary).find(isSame);
      return finding === undefined ? [] : [{ run: each, finding }];
    });
    return { ...best, ...failures[0], failed: failures.length, repeats: ended.length };
  };
  const stillFails = async (scenario: ExplicitScenario): Promise<boolean> => {
    const tried = await repeat(scenario, TRIES);
    if (tried.failed > 0) best = tried;
    else if (tried.repeats < TRIES) best = { ...best, isMinimal: false };
    return tried.failed > 0;
  };

  const alone = stream === null ? first.run.plan.scenario : aloneOf(first.run, stream);
  if (!(await stillFails({ ...alone, faults: [] })) && alone.faults.length > 0)
    await stillFails(alone);
  // The last fault first, so that the positions of those before it stay the same.
  for (let at = best.run.plan.scenario.faults.length - 1; at >= 0; at--) {
    const { scenario } = best.run.plan;
    if (scenario.faults.length > 1)
      await stillFails({ ...scenario, faults: withoutFault(scenario.faults, at) });
  }
  const measured = await repeat(best.run.plan.scenario, REPEATS);
  return measured.repeats > 0 ? measured : best;
}

/**
 * The scenario with only this stream and its origins. Servers place streams at random, so a fault on
 * a server becomes one on the role that this server had.
 */
function aloneOf({ plan, summary }: StreamsRun, name: string): ExplicitScenario {
  const { scenario } = plan;
  const { config } = scenario.streams.find((stream) => stream.config.name === name)!;
  const kept = [name, ...originsOf(config)];
  const hasConsumer = (stream: string, consumer: StreamFault['consumerStepDown']): boolean => {
    const { consumers = [] } = scenario.streams.find((each) => each.config.name === stream)!;
    return consumers.some((each) => consumer === true || consumerNameOf(each) === consumer);
  };
  let faults = scenario.faults.map((fault, at): StreamFault => {
    const { kind, roles } = summary.faults.find(({ id }) => id === (fault.id ?? `faults[${at}]`))!;
    const { stream: named, ...unnamed } = fault;
    const own = kept.filter((each) => named === undefined || [named].flat().includes(each));
    if (kind === 'update' || isOfLeaders(kind)) return { ...unnamed, stream: own };
    if (kind === 'consumerStepDown')
      return {
        ...unnamed,
        stream: own.filter((each) => hasConsumer(each, fault.consumerStepDown)),
      };
    const held =
      kept.find((each) => roles[each] === 'leader') ?? kept.find((each) => each in roles);
    if (!isMemberKind(kind) || held === undefined) return unnamed;
    return { ...unnamed, [kind]: roles[held], stream: held };
  });
  for (let at = faults.length - 1; at >= 0; at--) {
    if (faults[at]!.stream?.length === 0) faults = withoutFault(faults, at);
  }
  const streams = scenario.streams.filter((stream) => kept.includes(stream.config.name));
  return { ...scenario, streams, faults };
}

/** A fault that followed the removed one takes over its trigger. */
function withoutFault(faults: readonly StreamFault[], position: number): StreamFault[] {
  const { id, at, after, delay } = faults[position]!;
  const trigger = after === undefined ? { at } : { after, ...(delay !== undefined && { delay }) };
  return faults.toSpliced(position, 1).map((fault) => {
    if (id === undefined || fault.after !== id) return fault;
    const { after: _after, delay: _delay, ...rest } = fault;
    return { ...rest, ...trigger };
  });
}
