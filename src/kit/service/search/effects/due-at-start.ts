/** Keeps a killed service down until its message is due again, so that it comes as soon as the service can get it, or amid newer ones. */
import { plain } from '../../../../base/one-line.js';
import { counted } from '../../../../base/text.js';
import { poll } from '../../../../io/waits.js';
import { sourceKey } from '../../proxy/in-hand.js';
import type { Step } from '../../proxy/traffic.js';
import type { Injection, Proof } from '../injection.js';
import { storingWhileDown } from './downtime.js';
import { endProcess, type Ending } from './process.js';

const FOR_THE_REPETITION = { withinMs: 3_000, everyMs: 20 };
/** A service may warm up before it reads. */
const FOR_A_STEP = { withinMs: 10_000, everyMs: 20 };
/** So few are meant to fit a small batch. Of more, a service may take only some at once. */
const EXACT_MAX = 2;

interface Outage extends Ending {
  /** Whether the message was due again by the start. */
  readonly wasDue: boolean;
  /** Amid newer ones: whether it was finished before further messages came. */
  readonly wasFinished?: boolean;
}

/** @internal */
export async function killUntilDue(on: Injection): Promise<Outage> {
  const { point, parts } = on;
  const { dueAtStart = false, amidNewer = 0 } = point;
  const left = dueAtStart || amidNewer > 0 ? leftBy(on) : undefined;
  if (left === undefined) return { ...(await endProcess('SIGKILL', on)), wasDue: false };
  const { traffic, signal } = parts;
  const { stream, consumer, seq, label } = left;
  traffic.withoutResponders.delete(label);
  // A request that finds nobody is repeated without a pause.
  const isDue = (): boolean =>
    stream === undefined
      ? traffic.withoutResponders.has(label)
      : traffic.stream(stream).consumer(consumer!).hastened.has(seq!);
  const storeNewer = amidNewer > 0 ? storingWhileDown(amidNewer, left, on) : null;
  let wasDue = false;
  const ending = await endProcess('SIGKILL', on, async () => {
    if (stream !== undefined) on.helpNow();
    await poll(FOR_THE_REPETITION, () => isDue() || signal.aborted);
    wasDue = isDue();
    await storeNewer?.();
  });
  return {
    ...ending,
    wasDue,
    ...(amidNewer > 0 && { wasFinished: await untilFinished(left, on) }),
  };
}

/** The messages that are still held back would join the batch of the redelivery, and change its end. */
async function untilFinished(left: Step, on: Injection): Promise<boolean> {
  const comes = (fits: (step: Step) => boolean): Promise<boolean> =>
    poll(
      FOR_A_STEP,
      () =>
        on.parts.signal.aborted ||
        stepsSince(left, on).some((step) => step.seq === left.seq && fits(step)),
    );
  return (
    (await comes(({ kind }) => kind === 'delivery')) &&
    (await comes(({ handling }) => handling !== undefined))
  );
}

/** @internal */
export function whileDue(
  proofOf: (ending: Ending, on: Injection) => Proof,
): (outage: Outage, on: Injection) => Proof {
  return (outage, on) => {
    const proof = proofOf(outage, on);
    if (proof.miss !== null) return proof;
    if (on.point.amidNewer !== undefined) return withNewer(proof, outage, on);
    if (on.point.dueAtStart !== true || outage.wasDue) return proof;
    const situation = `${nameOf(leftBy(on))} that is due when ${on.service.group} starts`;
    return { ...proof, notTested: [...proof.notTested, situation] };
  };
}

function withNewer(proof: Proof, { wasFinished }: Outage, on: Injection): Proof {
  const left = leftBy(on);
  const { fault, dueAtStart = false, amidNewer: count = 0 } = on.point;
  const isExact = !dueAtStart && count <= EXACT_MAX;
  const many = dueAtStart ? 'newer messages' : `more than ${EXACT_MAX} newer messages`;
  const newer = isExact ? counted(count, 'newer message') : many;
  const consumer = left?.consumer === undefined ? '' : ` to ${plain(left.consumer)}`;
  const situation = `${nameOf(left)}${consumer} right ${dueAtStart ? 'before' : 'behind'} ${newer} after ${fault}`;
  const met = left !== undefined && wasFinished === true ? newerMet(left, on) : 0;
  return (isExact ? met === count : met > 0)
    ? { ...proof, tested: [...(proof.tested ?? []), situation] }
    : { ...proof, notTested: [...proof.notTested, situation] };
}

/** How many newer messages had come when the service had it in hand with one, on the side that the point asks for. 0: it never had. */
function newerMet(left: Step, on: Injection): number {
  const inHand = new Set<number | undefined>();
  let count = 0;
  for (const { kind, seq, attempt = 1, handling } of stepsSince(left, on)) {
    if (handling !== undefined) inHand.delete(seq);
    const isLeft = seq === left.seq;
    if (kind !== 'delivery') continue;
    const isNewer = !isLeft && attempt === 1;
    if (isNewer) count++;
    if (on.point.dueAtStart === true) {
      if (isNewer && inHand.has(left.seq)) return count;
    } else if (!isNewer) return isLeft && inHand.size > 0 ? count : 0;
    inHand.add(seq);
  }
  return 0;
}

/** Those of its consumer since the kill. */
function stepsSince(left: Step, { parts, triggeredMs }: Injection): Step[] {
  return parts.traffic.steps.filter(
    (step) => step.atMs > triggeredMs && !step.isLost && sourceKey(step) === sourceKey(left),
  );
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
