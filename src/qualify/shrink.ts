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
/** A stall of a smaller scenario is awaited this long, and only the result with the real limit. */
const QUICK_STALL = { text: '15s', ms: 15_000 };

export interface Shrunk {
  /** A failed run of the smallest scenario. */
  readonly run: StreamsRun;
  readonly finding: Finding;
  /** How many repeats of that scenario failed in the same way, of those that ended. */
  readonly failed: number;
  readonly repeats: number;
  /** False: not every fault was tried in time, or a smaller scenario was not confirmed. */
  readonly isMinimal: boolean;
}

interface Step extends Omit<Shrunk, 'isMinimal'> {
  readonly scenario: ExplicitScenario;
}

/** Null: the time is over, or a signal ended the run. */
export type RunScenario = (scenario: ExplicitScenario) => Promise<StreamsRun | null>;

export async function shrink(
  first: Pick<Shrunk, 'run' | 'finding'>,
  run: RunScenario,
): Promise<Shrunk> {
  const { stream, consumer, symptom } = first.finding;
  const isSame = (other: Finding): boolean =>
    other.stream === stream && other.consumer === consumer && other.symptom === symptom;
  const { scenario: whole, stallAtMostMs } = first.run.plan;
  const isQuick = first.finding.verdict === 'stalled' && stallAtMostMs.others > QUICK_STALL.ms;
  const quickly = isQuick && { expect: { stallAtMost: QUICK_STALL.text } };
  let isMinimal = true;
  const repeat = async (scenario: ExplicitScenario, times: number): Promise<Step> => {
    const runs = await Promise.all(Array.from({ length: times }, () => run(scenario)));
    const ended = runs.filter((each) => each !== null);
    const failures = ended.flatMap((each) => {
      const finding = findingsOf(each.summary).find(isSame);
      return finding === undefined ? [] : [{ run: each, finding }];
    });
    return { ...first, ...failures[0], failed: failures.length, repeats: ended.length, scenario };
  };
  /** The scenarios that have failed, the smallest first. */
  const steps: Step[] = [{ ...first, failed: 0, repeats: 0, scenario: whole }];
  const stillFails = async (scenario: ExplicitScenario): Promise<boolean> => {
    const tried = await repeat({ ...scenario, ...quickly }, TRIES);
    if (tried.failed > 0) steps.unshift({ ...tried, scenario });
    else if (tried.repeats < TRIES) isMinimal = false;
    return tried.failed > 0;
  };

  const alone = stream === null ? whole : aloneOf(first.run, stream);
  if (!(await stillFails({ ...alone, faults: [] })) && alone.faults.length > 0)
    await stillFails(alone);
  // The last fault first, so that the positions of those before it stay the same.
  for (let at = steps[0]!.scenario.faults.length - 1; at >= 0; at--) {
    const { scenario } = steps[0]!;
    if (scenario.faults.length > 1)
      await stillFails({ ...scenario, faults: withoutFault(scenario.faults, at) });
  }
  for (;;) {
    const step = steps.shift()!;
    const measured = await repeat(step.scenario, REPEATS);
    const { failed, repeats } = measured.repeats > 0 ? measured : step;
    const { run: kept, finding } = measured.failed > 0 ? measured : step;
    if (!isQuick || measured.failed > 0 || steps.length === 0)
      return { run: kept, finding, failed, repeats, isMinimal };
    isMinimal = false;
  }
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
    if (kind === 'partition' && named !== undefined) return { ...unnamed, stream: own };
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
