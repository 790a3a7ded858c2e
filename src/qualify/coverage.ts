/** Whether the faults of a run happened, and met the streams and consumers that its user named. */
import { listed } from '../base/text.js';
import type { Reason } from '../run/types.js';
import { originsOf } from './config.js';
import type { FaultOutcome } from './faults.js';
import type { StreamResult } from './stream-result.js';
import type { StreamsPlan } from './plan.js';

interface Miss {
  readonly streams: readonly string[];
  readonly text: string;
}

const WHY_MISSED: Partial<Record<FaultOutcome['kind'], string>> = {
  stepDown: 'one replica cannot step down',
  killAll: 'every server with a copy was down already',
};

/** Why the faults do not allow a pass. */
export function missesOf(plan: StreamsPlan, faults: readonly FaultOutcome[]): Reason[] {
  const failed = faults.filter(({ status }) => status !== 'installed').map(failureOf);
  if (faults.length === 0 || failed.length > 0) return failed;
  if (faults.every(({ changedNothing }) => changedNothing))
    return [uncovered('no update changed a configuration')];
  return missedStreams(plan, faults).map(({ text }) => uncovered(text));
}

/** A stream that the faults have missed has not passed, however healthy it is. */
export function withCoverage(
  results: readonly StreamResult[],
  plan: StreamsPlan,
  faults: readonly FaultOutcome[],
): StreamResult[] {
  const misses = faults.every(({ status }) => status === 'installed')
    ? missedStreams(plan, faults)
    : [];
  return results.map((result) => {
    const reasons = misses
      .filter(({ streams }) => streams.includes(result.name))
      .map(({ text }) => text);
    return result.verdict === 'held' && reasons.length > 0
      ? { ...result, verdict: 'uncovered', reasons }
      : result;
  });
}

function missedStreams(plan: StreamsPlan, faults: readonly FaultOutcome[]): Miss[] {
  const missed = faults.flatMap((fault) => missedBy(plan, fault));
  return missed.length > 0 || plan.isGenerated || faults.length === 0
    ? missed
    : untouched(plan, faults);
}

function failureOf({ id, kind, status, reason }: FaultOutcome): Reason {
  const isUnknown = status === 'indeterminate';
  const text = `${kind} (${id}) ${isUnknown ? 'may not have happened' : 'did not happen'}`;
  const verdict = isUnknown ? 'inconclusive' : 'uncovered';
  return { verdict, text: `${text}: ${reason ?? 'its time did not come'}` };
}

function missedBy({ faults }: StreamsPlan, fault: FaultOutcome): Miss[] {
  const { id, kind, server, links, met } = fault;
  const { streams, namesStreams } = faults.find((each) => each.id === id)!;
  const missed = namesStreams ? streams.filter((name) => !met.includes(name)) : [];
  const names = listed(missed);
  if (missed.length === 0 || kind === 'update' || kind === 'consumerStepDown') return [];
  const why =
    WHY_MISSED[kind] ??
    `no copy was on ${server ?? links!}; name the server by its role, such as leader`;
  return [{ streams: missed, text: `${kind} (${id}) missed ${names}: ${why}` }];
}

/** A fault of a copy or of its origin tests the two together. */
function untouched(plan: StreamsPlan, faults: readonly FaultOutcome[]): Miss[] {
  const { streams } = plan;
  const met = new Set(faults.flatMap((fault) => fault.met));
  return streams.flatMap(({ config, consumers }) => {
    const { name } = config;
    const partners = streams
      .map((other) => other.config)
      .filter((other) => originsOf(other).includes(name) || originsOf(config).includes(other.name));
    if (![config, ...partners].some((each) => met.has(each.name)))
      return { streams: [name], text: `${name} met no fault; ${remedyFor(name, plan, faults)}` };
    const meets = (consumer: string, fault: FaultOutcome): boolean =>
      fault.met.includes(name) && (fault.consumer ?? consumer) === consumer;
    return consumers
      .map((consumer) => consumer.name)
      .filter((consumer) => !faults.some((fault) => meets(consumer, fault)))
      .map((consumer) => ({
        streams: [name],
        text: `the consumer ${consumer} of ${name} met no fault; add one, such as consumerStepDown: ${consumer}`,
      }));
  });
}

function remedyFor(name: string, plan: StreamsPlan, faults: readonly FaultOutcome[]): string {
  const isOwn = (id: string): boolean =>
    plan.faults.some((each) => each.id === id && each.streams.includes(name));
  const update = faults.find(({ id, kind }) => kind === 'update' && isOwn(id));
  return update === undefined
    ? `add one with stream: ${name}`
    : `give the update (${update.id}) a value that it does not have yet`;
}

function uncovered(text: string): Reason {
  return { verdict: 'uncovered', text };
}
