/** Keeps a killed service down until its message is due again, so that it comes as soon as the service can get it. */
import { poll } from '../../../../io/waits.js';
import type { Injection, Proof } from '../injection.js';
import { endedWithoutTheFrame, endProcess, type Ending } from './process.js';

const FOR_THE_REPETITION = { withinMs: 3_000, everyMs: 20 };

interface Outage extends Ending {
  /** Whether the message was due again by the start; null: it was not to be. */
  readonly wasDue: boolean | null;
}

/** @internal */
export async function killUntilDue(on: Injection): Promise<Outage> {
  const { point, parts, step } = on;
  if (point.dueAtStart !== true) return { ...(await endProcess('SIGKILL', on)), wasDue: null };
  const { traffic, signal } = parts;
  const { stream, consumer, seq, label } = step!;
  traffic.withoutResponders.delete(label);
  // A request that finds nobody is repeated without a pause.
  const isDue = (): boolean =>
    stream === undefined
      ? traffic.withoutResponders.has(label)
      : traffic.stream(stream).consumer(consumer!).hastened.has(seq!);
  let wasDue = false;
  const ending = await endProcess('SIGKILL', on, async () => {
    if (stream !== undefined) on.helpNow();
    await poll(FOR_THE_REPETITION, () => isDue() || signal.aborted);
    wasDue = isDue();
  });
  return { ...ending, wasDue };
}

/** @internal */
export function endedWhileDue(outage: Outage, on: Injection): Proof {
  const proof = endedWithoutTheFrame(outage, on);
  const { stream } = on.step!;
  const message = stream === undefined ? 'a repeated request' : `a redelivery from ${stream}`;
  const situation = `${message} that is due when ${on.service.group} starts`;
  return outage.wasDue === false ? { ...proof, notTested: [...proof.notTested, situation] } : proof;
}
