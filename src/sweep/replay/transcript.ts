/**
 * A run as a conversation, line by line: what arrived from whom, what was lost on its way, what
 * replicas did in response, and the faults in between. A heartbeat is printed only if it differs
 * from the last one. Only events of the event stream are counted, so that a number names one event.
 */
import type { MessageFault } from '../../scenario/sim-block.js';
import type { ClusterEvent } from '../../run/driver.js';
import { eventWords, isSignOfLife, wordsOf } from './format-message.js';
import type { Crossing, WorldObservers } from '../../drivers/sim/observers.js';

export interface TranscriptLine {
  readonly atMs: number;
  /** How many events of the event stream came before this line. */
  readonly event: number;
  readonly text: string;
  /** Id of the fault or the message fault that the line describes, or null. */
  readonly id: string | null;
}

/** The id of a message fault: `r1 to r2 #17`. */
export function messageFaultId({ link, nth }: MessageFault): string {
  return `${link} #${nth}`;
}

/** A fault of a generated run or of a scenario. */
export interface TranscriptFault {
  readonly id: string;
  readonly action: { readonly kind: string };
}

export class Transcript {
  readonly lines: TranscriptLine[] = [];
  readonly #faults: ReadonlyMap<string, string>;
  readonly #told = new Map<string, string>();
  #events = 0;

  constructor(faults: readonly TranscriptFault[]) {
    this.#faults = new Map(faults.map(({ id, action }) => [id, actionWords(action)]));
  }

  /** Events so far. */
  get events(): number {
    return this.#events;
  }

  readonly observers: WorldObservers = {
    onCrossing: (crossing) => this.#crossing(crossing),
    onFate: (fate, atMs) => this.#fate(fate, atMs),
  };

  readonly onEvent = (event: ClusterEvent): void => {
    const text = clusterWords(event, this.#faults);
    const id = event.kind === 'fault' ? event.id : null;
    if (text !== null) this.#add(event.atMs, text, id);
    this.#events++;
  };

  #crossing(crossing: Crossing): void {
    const { atMs, from, to, became } = crossing;
    const words = wordsOf(crossing);
    if (isSignOfLife(crossing)) {
      const key = `${from} ${to} ${became}`;
      if (this.#told.get(key) === words) return;
      this.#told.set(key, words);
    }
    this.#add(atMs, `${from} -> ${to}  ${words}${became === 'delivered' ? '' : ` (${became})`}`);
  }

  #fate(fate: MessageFault, atMs: number): void {
    const by = fate.byUs === 0 ? '' : ` by ${fate.byUs / 1_000} ms`;
    this.#add(atMs, `message ${messageFaultId(fate)} is ${fate.fate}${by}`, messageFaultId(fate));
  }

  #add(atMs: number, text: string, id: string | null = null): void {
    this.lines.push({ atMs, event: this.#events, text, id });
  }
}

function clusterWords(event: ClusterEvent, faults: ReadonlyMap<string, string>): string | null {
  switch (event.kind) {
    case 'replica': {
      const words = eventWords(event.event);
      return words === null ? null : `${event.slot}  ${words}`;
    }
    case 'fault': {
      const whom = event.slot === null ? '' : ` at ${event.slot}`;
      const reason = event.reason === undefined ? '' : `, ${event.reason}`;
      return `fault ${event.id}, ${faults.get(event.id)!}${whom}: ${event.state}${reason}`;
    }
    case 'violation':
      return `violated: ${event.property}: ${event.slot ?? 'cluster'}: ${event.text}`;
    case 'exit':
      return `${event.slot}  ended: ${event.reason}`;
    case 'member':
      return `${event.slot}  ${event.member} ${event.state}`;
    case 'firstDelivery':
      return 'origin  first delivery';
    case 'handedOut':
      return 'origin  everything delivered';
    case 'late':
      return `${event.who}  late by ${event.byMs} ms`;
    case 'harness':
      return `lockstep failed: ${event.reason}`;
    case 'note':
      return `origin  ${event.text}`;
    case 'due':
    case 'progress':
      return null;
  }
}

/** `isolate (way both, forMs 319)`. */
function actionWords({ kind, ...rest }: TranscriptFault['action']): string {
  const parts = Object.entries(rest).map(
    ([name, value]) => `${name} ${typeof value === 'string' ? value : JSON.stringify(value)}`,
  );
  return parts.length === 0 ? kind : `${kind} (${parts.join(', ')})`;
}

/** Time in milliseconds, to the microsecond, then the line. */
export function renderLine({ atMs, text }: TranscriptLine): string {
  return `${atMs.toFixed(3).padStart(10)}  ${text}`;
}
