/** Keeps a killed service down until its message is due again, so that it comes with its first pull. */
import { poll } from '../../../../io/waits.js';
import type { Injection, Proof } from '../injection.js';
import { endedWithoutTheFrame, endProcess, type Ending } from './process.js';

const FOR_THE_REQUEST = { withinMs: 3_000, everyMs: 20 };

interface Outage extends Ending {
  /** Whether lockstep had asked for the redelivery by the start; null: it was not to. */
  readonly wasDue: boolean | null;
}

/** @internal */
export async function killUntilDue(on: Injection): Promise<Outage> {
  const { point, parts, step } = on;
  if (point.dueAtStart !== true) return { ...(await endProcess('SIGKILL', on)), wasDue: null };
  const { hastened } = parts.traffic.stream(step!.stream!).consumer(step!.consumer!);
  let wasDue = false;
  const ending = await endProcess('SIGKILL', on, async () => {
    on.helpNow();
    await poll(FOR_THE_REQUEST, () => hastened.has(step!.seq!) || parts.signal.aborted);
    wasDue = hastened.has(step!.seq!);
  });
  return { ...ending, wasDue };
}

/** @internal */
export function endedBeforeTheAck(outage: Outage, on: Injection): Proof {
  const proof = endedWithoutTheFrame(outage, on);
  const situation = `a redelivery from ${on.step!.stream!} that is due when ${on.service.group} starts`;
  return outage.wasDue === false ? { ...proof, notTested: [...proof.notTested, situation] } : proof;
}
