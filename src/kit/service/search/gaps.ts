/** A service that has two messages at once may finish both before any kill falls between them. */
import { getOrInsert } from '../../../base/collections.js';
import { listed } from '../../../base/text.js';
import { messageKey, sourceKey } from '../proxy/in-hand.js';
import type { Step, TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import { newInputsIn } from './paths.js';
import { numbersOf } from './sends.js';

export interface Gap {
  /** The ack, term or reply that has ended the earlier message. */
  readonly end: TimedStep;
  /** From which of the test's messages on they have to wait; null: no later one is the test's own. */
  readonly hold: number | null;
}

/** One for each message at whose end the service had a later one. */
export function gapsIn(
  steps: readonly TimedStep[],
  numberOf: (step: Step) => number | undefined,
): Gap[] {
  const inputs = new Set(newInputsIn(steps));
  const ends = steps.filter(({ handling }) => handling);
  const [answered, ending] = [new Set(ends.map(messageKey)), new Set(ends.map(sourceKey))];
  /** By source, in the order of their arrival. */
  const open = new Map<string, Map<string, TimedStep>>();
  /** Of the consumers whose messages it ends. */
  let latest: TimedStep | undefined;
  let highest = 0;
  return steps.flatMap((step) => {
    const own = getOrInsert(open, sourceKey(step), () => new Map<string, TimedStep>());
    if (inputs.has(step)) {
      own.set(messageKey(step), step);
      if (step.kind === 'delivery' && ending.has(sourceKey(step))) latest = step;
      highest = Math.max(highest, numberOf(step) ?? 0);
    }
    if (step.handling === undefined) return [];
    return takeEnded(own, step, answered).flatMap((message): Gap[] => {
      const number = numberOf(message);
      if (number !== undefined && number < highest) return [{ end: step, hold: number + 1 }];
      const hadLater = latest !== undefined && latest.atMs >= message.atMs && latest !== message;
      return hadLater && numberOf(latest!) === undefined ? [{ end: step, hold: null }] : [];
    });
  });
}

/** An ack also ends the earlier messages that get none of their own, as with `AckAll`. */
function takeEnded(
  open: Map<string, TimedStep>,
  end: TimedStep,
  answered: ReadonlySet<string>,
): TimedStep[] {
  const ended: TimedStep[] = [];
  for (const [key, message] of open) {
    const isOwn = key === messageKey(end);
    if (isOwn || (end.kind === 'ack' && !answered.has(key) && message.seq! < end.seq!)) {
      ended.push(message);
      open.delete(key);
    }
    if (isOwn) break;
  }
  return ended;
}

/** Only the test's own messages can wait. Others may always come together. */
export function gapsLeftOut({ services, sends }: Baseline): string[] {
  const numberOf = numbersOf(services, sends);
  return services.flatMap(({ name, steps }) => {
    const streams = gapsIn(steps, numberOf).flatMap(({ end, hold }) =>
      hold === null && end.kind === 'ack' ? end.stream! : [],
    );
    return streams.length === 0
      ? []
      : `a kill of ${name} between two messages of ${listed([...new Set(streams)])} that come together (publish them in the test, after its start)`;
  });
}
