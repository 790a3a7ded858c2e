/** Sends messages to a service while it shuts down. */
import { maxOf } from '../../../../base/collections.js';
import { counted, duration } from '../../../../base/text.js';
import { passes } from '../../../../io/waits.js';
import { inputsIn, type Step } from '../../proxy/traffic.js';
import type { Destination } from '../../test-parts.js';
import { siblingsOf, type Injection, type Proof } from '../injection.js';
import { endProcess, type Ending } from './process.js';

/** Each further message follows after twice the time, because the steps of a shutdown may be short or long. */
const FIRST_AFTER_MS = 15;
/** A pass names a pause between two of them from this length on. */
const NAMED_FROM_MS = 100;

/** @internal */
export interface Shutdown extends Ending {
  /** How many messages were sent to it before the process ended, and how many more were due. */
  readonly sent: number;
  readonly lacking: number;
  /** The longest time without a message for one of its consumers or subscriptions, while the test had some. */
  readonly gapMs: number;
  /** Whether it received none, and has siblings that can have taken them. */
  readonly mayBePassedBy: boolean;
}

/** Whether a message is for a consumer or a subscription. */
type Fits = (destination: Destination | null) => boolean;

interface Rules {
  /** Whether such a message waits for the next process, if this one does not take it. */
  readonly isKept: Fits;
  /** Those of the service. */
  readonly sources: readonly Fits[];
}

/** @internal */
export async function stopAmidMessages(rules: Promise<Rules>, on: Injection): Promise<Shutdown> {
  const { service, parts, gate } = on;
  const { length: from } = parts.traffic.steps;
  const down = new AbortController();
  const ending = endProcess('SIGTERM', on, () => {
    down.abort();
    return Promise.resolve();
  });
  const counts = { sent: 0, lacking: 0, gapMs: 0 };
  const isDirect = inputsIn(parts.traffic.steps).some(
    (step) => step.service === service.name && parts.traffic.sends.includes(step.subject),
  );
  const isOnlyService = on.services.every(({ group }) => group === service.group);
  /** The messages that went elsewhere, and may have been passed on to it. */
  let unsure = 0;
  const send = async (): Promise<void> => {
    const atMs = Date.now();
    const { isKept, sources } = await rules;
    // A message may come through another service, so such a single source counts as meant by all.
    const meant = sources.length > 1 || (isDirect && sources.length > 0) ? sources : [() => true];
    const latest = meant.map((fits: Fits) => ({ fits, atMs }));
    for (let ms = FIRST_AFTER_MS; !down.signal.aborted; ms *= 2) {
      const isDue = await passes(ms, down.signal);
      const sent = isDue ? gate.letOneThrough(isKept) : null;
      if (sent !== null || counts.lacking === 0)
        counts.gapMs = maxOf([counts.gapMs, ...latest.map(({ atMs }) => Date.now() - atMs)]);
      if (isDue && sent === null) counts.lacking++;
      if (sent === null) continue;
      const isOwn = sources.some((fits) => fits(sent.destination));
      // A request has no stream that would tell whose it is.
      const isSure = sent.destination === null ? isOwn && isOnlyService : isOwn || isDirect;
      counts.sent += Number(isSure && isOwn);
      unsure += Number(!isSure);
      for (const each of latest) if (each.fits(sent.destination)) each.atMs = Date.now();
    }
  };
  let during: readonly Step[] = [];
  down.signal.addEventListener('abort', () => (during = parts.traffic.steps.slice(from)));
  const [ended] = await Promise.all([ending.finally(() => down.abort()), send()]);
  const { sources } = await rules;
  const hasReceived = inputsIn(during).some((step) => step.service === service.name);
  const isStoredForIt = ({ kind, stream, subject }: Step): boolean =>
    kind === 'publishAck' && sources.some((fits) => fits({ stream: stream!, subject }));
  if (hasReceived || during.some(isStoredForIt)) counts.sent += unsure;
  const mayBePassedBy = !hasReceived && siblingsOf(service, on.services).length > 0;
  return { ...ended, ...counts, mayBePassedBy };
}

/**
 * @param group  the service, in words
 * @internal
 */
export function metMessages(
  proof: Proof,
  { sent, lacking, gapMs, mayBePassedBy }: Shutdown,
  group: string,
): Proof {
  const during = `a message that arrives during the shutdown of ${group}`;
  const late = `a message at the end of the shutdown of ${group} (the test had no further one ready)`;
  const between = `a message in each step of the shutdown of ${group} (some came ${duration(NAMED_FROM_MS)} or more apart)`;
  const untested = [
    ...(sent > 0 && gapMs >= NAMED_FROM_MS ? [between] : []),
    ...(sent === 0 ? [during] : []),
    ...(sent > 0 && lacking > 0 ? [late] : []),
    ...(sent > 0 && mayBePassedBy
      ? [`${during} (it got none, perhaps because another instance did)`]
      : []),
  ];
  const text = `${proof.text}, and ${counted(sent, 'message')} came during its shutdown`;
  const tested = sent === 0 || mayBePassedBy ? [] : [during];
  return { ...proof, text, tested, notTested: [...proof.notTested, ...untested] };
}
