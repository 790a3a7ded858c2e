/** Keeps a killed service down until its message is due again, so that it comes as soon as the service can get it. */
import { poll } from '../../../../io/waits.js';
import type { Step } from '../../proxy/traffic.js';
import type { Injection, Proof } from '../injection.js';
import { endProcess, type Ending } from './process.js';

const FOR_THE_REPETITION = { withinMs: 3_000, everyMs: 20 };

interface Outage extends Ending {
  /** Whether the message was due again by the start. */
  readonly wasDue: boolean;
}

/** @internal */
export async function killUntilDue(on: Injection): Promise<Outage> {
  const { point, parts } = on;
  const left = point.dueAtStart === true ? leftBy(on) : undefined;
  if (left === undefined) return { ...(await endProcess('SIGKILL', on)), wasDue: false };
  const { traffic, signal } = parts;
  const { stream, consumer, seq, label } = left;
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
export function whileDue(
  proofOf: (ending: Ending, on: Injection) => Proof,
): (outage: Outage, on: Injection) => Proof {
  return (outage, on) => {
    const proof = proofOf(outage, on);
    if (on.point.dueAtStart !== true || outage.wasDue || proof.miss !== null) return proof;
    const situation = `${nameOf(leftBy(on))} that is due when ${on.service.group} starts`;
    return { ...proof, notTested: [...proof.notTested, situation] };
  };
}

/** A step of the message that has to come again. A publish counts for the oldest delivery in hand. */
function leftBy({ step, circumstances }: Injection): Step | undefined {
  return step === null || step.kind === 'publish' || step.kind === 'publishAck'
    ? circumstances.inHand.find(({ kind }) => kind === 'delivery')
    : step;
}

function nameOf(left: Step | undefined): string {
  if (left === undefined) return 'a redelivery';
  return left.stream === undefined ? 'a repeated request' : `a redelivery from ${left.stream}`;
}
