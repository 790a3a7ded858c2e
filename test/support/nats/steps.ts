/** Plays the work of a service without servers, and returns the steps that a proxy would record. */
import { InHand } from '../../../src/kit/service/proxy/in-hand.js';
import type { Step, TimedStep } from '../../../src/kit/service/proxy/traffic.js';

/** A message of the stream IN, with the times of its delivery and of its ack. */
export interface Handled {
  readonly subject: string;
  readonly receivedMs: number;
  readonly ackedMs: number;
  /** In place of the ack. Null: it gets no answer. */
  readonly end?: 'nak' | 'term' | null;
  /** Of a redelivery. */
  readonly again?: Pick<Step, 'seq' | 'attempt'>;
}

export function deliveryOf(seq: number, subject = 'in.a', service = 'shop'): Step {
  const label = `seq ${seq} of IN`;
  return { service, kind: 'delivery', label, subject, stream: 'IN', consumer: 'books', seq };
}

export function stepsOf(messages: readonly Handled[], service = 'shop'): TimedStep[] {
  const inHand = new InHand(() => undefined);
  const frames = messages.flatMap((message, at): TimedStep[] => {
    const { subject, receivedMs, ackedMs, end = 'ack', again } = message;
    const delivery = {
      ...deliveryOf(again?.seq ?? at + 1, subject, service),
      ...again,
      isLost: false,
    };
    return [
      { ...delivery, atMs: receivedMs },
      ...(end === null ? [] : [{ ...delivery, kind: end, atMs: ackedMs } as const]),
    ];
  });
  return frames
    .sort((one, other) => one.atMs - other.atMs)
    .map((step) => {
      if (step.kind === 'delivery') {
        inHand.receive(step, step.atMs);
        return step;
      }
      const handling = inHand.handling(step, step.atMs)!;
      inHand.finish(step, step.atMs);
      return { ...step, handling };
    });
}
