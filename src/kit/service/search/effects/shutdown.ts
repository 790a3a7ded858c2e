/** Sends messages to an idle service while it shuts down. */
import { counted, duration } from '../../../../base/text.js';
import { passes } from '../../../../io/waits.js';
import type { Destination } from '../../test-parts.js';
import type { Injection, Proof } from '../injection.js';
import { endProcess, type Ending } from './process.js';

/** Each further message follows after twice the time, because the steps of a shutdown may be short or long. */
const FIRST_AFTER_MS = 15;
/** A pass names a pause between two of them from this length on. */
const NAMED_FROM_MS = 100;

/** @internal */
export interface Shutdown extends Ending {
  /** How many messages were sent before the process ended, and how many more were due. */
  readonly sent: number;
  readonly lacking: number;
  /** The longest part of the shutdown that met no message. */
  readonly gapMs: number;
}

/**
 * @param isKept  whether such a message waits for the next process, if this one does not take it
 * @internal
 */
export async function stopAmidMessages(
  isKept: (destination: Destination | null) => boolean,
  on: Injection,
): Promise<Shutdown> {
  const down = new AbortController();
  const ending = endProcess('SIGTERM', on, () => {
    down.abort();
    return Promise.resolve();
  });
  const counts = { sent: 0, lacking: 0, gapMs: 0 };
  const send = async (): Promise<void> => {
    for (let ms = FIRST_AFTER_MS; !down.signal.aborted; ms *= 2) {
      const fromMs = Date.now();
      const isDue = await passes(ms, down.signal);
      counts.gapMs = Math.max(counts.gapMs, Date.now() - fromMs);
      if (isDue) counts[on.gate.letOneThrough(isKept) ? 'sent' : 'lacking']++;
    }
  };
  const [ended] = await Promise.all([ending.finally(() => down.abort()), send()]);
  return { ...ended, ...counts };
}

/** @internal */
export function metMessages(
  proof: Proof,
  { sent, lacking, gapMs }: Shutdown,
  group: string,
): Proof {
  const during = `a message that arrives during the shutdown of ${group}`;
  const late = `a message at the end of the shutdown of ${group} (the test had no more)`;
  const between = `a message in each step of the shutdown of ${group} (they came up to ${duration(gapMs)} apart)`;
  const isSparse = lacking === 0 && gapMs >= NAMED_FROM_MS;
  const untested = isSparse ? [between] : lacking === 0 ? [] : [sent === 0 ? during : late];
  const text = `${proof.text}, and its shutdown met ${counted(sent, 'message')}`;
  const tested = sent === 0 ? [] : [during];
  return { ...proof, text, tested, notTested: [...proof.notTested, ...untested] };
}
