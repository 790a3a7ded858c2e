/**
 * The ways that the messages of one kind take through their handler. A delivery that ends in a term
 * has met other code than one that ends in an ack, and a redelivery may meet other code than the first.
 */
import { plain } from '../../../base/one-line.js';
import { attemptKey, messageKey, sourceKey } from '../proxy/in-hand.js';
import { INPUTS, inputsIn, type Step, type StepKind, type TimedStep } from '../proxy/traffic.js';
import type { Goal } from './goal.js';
import { partsOf, sitesIn, type KnownStream, type Site } from './sites.js';

export interface Path extends Site<TimedStep> {
  /** In words, as in `ORDERS before a term`. */
  readonly of: string;
  /** For its goals. */
  readonly aim: Pick<Goal, 'path'>;
  /** The steps with which its messages were finished. One ack may cover several. */
  readonly ends: readonly TimedStep[];
  /** Whether its deliveries got no answer, and came again. */
  readonly isUnanswered: boolean;
}

const UNANSWERED = ' without an answer';
const EQUALS = { originals: ' before a duplicate', duplicates: ' for a duplicate' };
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
  const ends = endsIn(steps);
  const latest = new Map(site.steps.map((step) => [messageKey(step), step]));
  const isUnanswered = (step: Step): boolean => {
    const last = latest.get(messageKey(step))!;
    // A subscriber need not reply at all, so a request counts only if its repetition got a reply.
    return (
      !ends.has(deliveryKey(step)) && (last.attempt !== step.attempt || ends.has(deliveryKey(last)))
    );
  };
  const suffixOf = (step: Step): string =>
    isUnanswered(step) ? UNANSWERED : pathSuffix(ends.get(deliveryKey(step)) ?? step);
  const rankOf = ({ steps: [first], ends: [end], isUnanswered }: Path): number =>
    isUnanswered || (end !== undefined && endingOf(end) !== '')
      ? 2
      : Number(first!.among !== undefined);
  return partsOf(site, suffixOf)
    .map((part, _, { length }) => {
      const keys = new Set(part.steps.map(deliveryKey));
      const suffix = suffixOf(part.steps[0]!);
      const of = `${site.where.subject ?? site.where.stream ?? ''}${suffix}`;
      return {
        ...part,
        of,
        aim: length > 1 && suffix !== '' ? aimAt(of, part.steps) : {},
        ends: steps.filter((step) => step.handling !== undefined && keys.has(deliveryKey(step))),
        isUnanswered: isUnanswered(part.steps[0]!),
      };
    })
    .sort((one, other) => rankOf(one) - rankOf(other));
}

/** Of each kind of message that a service has received. */
export function allPathsOf(
  { steps }: { readonly steps: readonly TimedStep[] },
  { streams }: { readonly streams: readonly KnownStream[] },
): Path[] {
  return sitesIn(inputsIn(steps), streams).flatMap((site) => pathsOf(site, steps));
}

/** The steps that finish a message, by `deliveryKey`. */
export function endsIn(steps: readonly TimedStep[]): Map<string, TimedStep> {
  return new Map(steps.flatMap((step) => (step.handling ? [[deliveryKey(step), step]] : [])));
}

/** Whether a service rejects the message of this step or gives it up, so that its loss may not show. */
export function isTurnedDown({ kind, rejection, isTerminatedDownstream = false }: Step): boolean {
  return kind === 'term' || rejection !== undefined || isTerminatedDownstream;
}

/** Whether nobody may miss the message of this step: it has a duplicate, or is turned down. */
export function mayShowNoHarm(step: Step): boolean {
  return step.among !== undefined || isTurnedDown(step);
}

/** The replies that follow the first one to the same request. Other code sends the last of them. */
export function furtherReplies(steps: readonly TimedStep[]): Map<TimedStep, 'middle' | 'last'> {
  const further = new Map<TimedStep, 'middle' | 'last'>();
  const latest = new Map<string, TimedStep>();
  for (const step of steps.filter(({ kind }) => kind === 'reply')) {
    const key = requestKey(step);
    const before = step.handling === undefined ? latest.get(key) : undefined;
    if (before !== undefined && further.has(before)) further.set(before, 'middle');
    if (before !== undefined) further.set(step, 'last');
    if (before !== undefined || step.handling !== undefined) latest.set(key, step);
  }
  return further;
}

/** What services have received, without redeliveries and the repetitions of unanswered requests. */
export function newInputsIn(steps: readonly TimedStep[]): TimedStep[] {
  const unanswered = new Set<string>();
  return steps.filter((step) => {
    const { kind, attempt = 1, isLost } = step;
    const isRepeated = attempt > 1 || unanswered.has(messageKey(step));
    if (kind === 'request') unanswered.add(messageKey(step));
    if (kind === 'reply' && !isLost) unanswered.delete(messageKey(step));
    return INPUTS.includes(kind) && !isRepeated;
  });
}

/** @param steps  the deliveries of a path, or their ends */
export function aimAt(of: string, steps: readonly Step[]): Pick<Goal, 'path'> {
  return { path: { of, deliveries: steps.map(deliveryName) } };
}

/** The same in another trial, whatever its consumer is called. */
export function deliveryName({ label, attempt = 1, headersDigest }: Step): string {
  return `${label} ${headersDigest ?? attempt}`;
}

/** The words for the path that this step ends. Empty: a first delivery that went well. */
export function pathSuffix(step: Step): string {
  const { attempt = 1, among } = step;
  const equal = among === undefined ? '' : EQUALS[among];
  const again = attempt > 1 ? ' in a redelivery' : '';
  const removal = step.removesKey === undefined ? '' : ` for a ${step.removesKey} of a key`;
  return `${portSuffix(step)}${removal}${equal}${again}${endingOf(step)}`;
}

/**
 * Tells the ends of other paths from one of the usual path. Handlers can end in another order in each trial.
 *
 * @param known  the ends that a point counts in the trial without a fault
 */
export function detourRule(known: readonly Step[], nth: number): (step: Step) => boolean {
  const aimed = known[nth - 1];
  if (aimed === undefined || pathSuffix(aimed) !== '') return () => false;
  const others = new Set(known.map(({ label }) => label));
  for (const step of known) if (pathSuffix(step) === '') others.delete(step.label);
  return (step) => pathSuffix(step) !== '' || others.has(step.label);
}

/** Empty: it went well. */
function endingOf({
  kind,
  status,
  hasRareStatus,
  rejection,
  isTerminatedDownstream,
}: Step): string {
  if (hasRareStatus === true)
    return status === undefined
      ? ' before an error without a code'
      : ` before status ${plain(status)}`;
  if (rejection !== undefined) return ' before a rejection';
  return ENDINGS[kind] ?? (isTerminatedDownstream === true ? ' before a term downstream' : '');
}

/** Empty: it is no request to a further HTTP port of its service. */
export function portSuffix({ door = 1 }: Step): string {
  return door > 1 ? ` on its HTTP port ${door}` : '';
}

/** The same for a delivery or a request, and for the step that finishes it. */
export function deliveryKey(step: Step): string {
  return `${sourceKey(step)} ${deliveryName(step)} ${step.occurrence ?? 1}`;
}

/** Tells requests with the same subject and body apart, and their replies. */
export function withOccurrences(steps: readonly TimedStep[]): TimedStep[] {
  const counts = new Map<string, number>();
  const latest = new Map<string, number>();
  return steps.map((step) => {
    if (!['request', 'reply', 'error'].includes(step.kind)) return step;
    const key = messageKey(step);
    const own = requestKey(step);
    if (step.kind === 'request') {
      counts.set(key, (counts.get(key) ?? 0) + 1);
      latest.set(own, counts.get(key)!);
    }
    return { ...step, occurrence: latest.get(own) ?? 1 };
  });
}

/** The same for a request to one instance, and for its replies. */
function requestKey(step: Step): string {
  return `${step.service} ${attemptKey(step)}`;
}
