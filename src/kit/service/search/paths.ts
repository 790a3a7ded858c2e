/**
 * The ways that the messages of one kind take through their handler. A delivery that ends in a term
 * has met other code than one that ends in an ack, and a redelivery may meet other code than the first.
 */
import { sourceKey } from '../proxy/in-hand.js';
import type { Step, StepKind, TimedStep } from '../proxy/traffic.js';
import { partsOf, type Site } from './sites.js';

export interface Path extends Site<TimedStep> {
  /** Follows the name of its kind, as in `ORDERS before a term`. Empty: a first delivery that went well. */
  readonly suffix: string;
  /** The steps with which its messages were finished. One ack may cover several. */
  readonly ends: readonly TimedStep[];
  /** Whether its deliveries got no answer, and came again. */
  readonly isUnanswered: boolean;
}

const UNANSWERED = ' without an answer';
const ENDINGS: Readonly<Partial<Record<StepKind, string>>> = {
  nak: ' before a nak',
  term: ' before a term',
  error: ' before an error',
};

/**
 * Those that went well come first.
 *
 * @param site  of messages that a service has received
 */
export function pathsOf(site: Site<TimedStep>, steps: readonly TimedStep[]): Path[] {
  const ends = new Map(steps.flatMap((step) => (step.handling ? [[deliveryKey(step), step]] : [])));
  const latest = new Map(site.steps.map((step) => [messageKey(step), step.attempt]));
  const isUnanswered = (step: Step): boolean =>
    !ends.has(deliveryKey(step)) && latest.get(messageKey(step)) !== step.attempt;
  const suffixOf = (step: Step): string =>
    isUnanswered(step) ? UNANSWERED : pathSuffix(ends.get(deliveryKey(step)) ?? step);
  const rankOf = ({ ends: [end], isUnanswered }: Path): number =>
    Number(isUnanswered || (end !== undefined && end.kind in ENDINGS));
  return partsOf(site, suffixOf)
    .map((part) => {
      const keys = new Set(part.steps.map(deliveryKey));
      return {
        ...part,
        suffix: suffixOf(part.steps[0]!),
        ends: steps.filter((step) => step.handling !== undefined && keys.has(deliveryKey(step))),
        isUnanswered: isUnanswered(part.steps[0]!),
      };
    })
    .sort((one, other) => rankOf(one) - rankOf(other));
}

/** The `suffix` of the path that this step ends. */
export function pathSuffix({ kind, attempt = 1 }: Step): string {
  return `${attempt > 1 ? ' in a redelivery' : ''}${ENDINGS[kind] ?? ''}`;
}

/** The same for a delivery or a request, and for the step that finishes it. */
export function deliveryKey(step: Step): string {
  return `${messageKey(step)} ${step.attempt ?? 1}`;
}

function messageKey(step: Step): string {
  return `${sourceKey(step)} ${step.label}`;
}
