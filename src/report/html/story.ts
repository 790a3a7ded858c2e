/** The story of the message that a failed service test is about, as short labels for the timeline. */
import { textOf, type Json } from '../../base/json.js';
import { numberOrNull } from './fields.js';
import type { StoryData, StoryStep } from './types.js';

const ENTRIES_MAX = 5_000;
const STEPS_MAX = 14;
const TEXT_MAX = 300;

/** For each kind of frame: its label, and the label if it was lost. */
const LABELS = new Map([
  ['delivery', ['delivered', 'delivery lost']],
  ['message', ['delivered', 'delivery lost']],
  ['request', ['request received', 'request lost']],
  ['ack', ['acknowledged', 'ack lost']],
  ['nak', ['asked for a redelivery', 'nak lost']],
  ['term', ['terminated', 'term lost']],
  ['publish', ['published', 'publish lost']],
  ['publishAck', ['stored', 'stored, response lost']],
  ['refusal', ['publish refused', 'refusal lost']],
  ['reply', ['replied', 'reply lost']],
  ['error', ['replied with an error', 'error reply lost']],
]);
const ARRIVALS = new Set(['delivery', 'message', 'request']);
const FAULT_LABELS = new Map([
  ['kill', 'killed'],
  ['freeze', 'frozen'],
]);

interface Entry extends StoryStep {
  /** Null: it is no frame. */
  readonly message: string | null;
  readonly isArrival?: boolean;
  /** Of an exchange that was not lost. */
  readonly exchange?: { readonly dependency: string; readonly nth: number };
}

export class Story {
  readonly #entries: Entry[] = [];
  /** The last line of each service since its last entry. */
  readonly #logged = new Map<string, Entry>();

  add(atMs: number, event: Json): void {
    const entry = entryOf(atMs, event);
    if (entry === null || this.#entries.length >= ENTRIES_MAX) return;
    if (entry.message === null && this.#entries.length === 0) return;
    if (entry.kind === 'log') return void this.#logged.set(entry.slot, entry);
    const line = this.#logged.get(entry.slot);
    this.#logged.delete(entry.slot);
    if (line !== undefined) this.#entries.push(line);
    this.#entries.push(entry);
  }

  /**
   * Null: no message is in question.
   *
   * @param failure  the lines of the error. Of several messages, it tells the story of one.
   */
  build(failure: readonly string[], originMs: number): StoryData | null {
    const messages = [...new Set(this.#entries.flatMap(({ message }) => message ?? []))];
    const isTold = (label: string): boolean => failure.some((line) => line.endsWith(` ${label}:`));
    const message = messages.find(isTold) ?? messages[0];
    if (message === undefined) return null;
    const all = joinExchanges(entriesOf(message, this.#entries));
    const steps = all.slice(0, STEPS_MAX).map(({ atMs, slot, kind, label }) => {
      return { atMs: atMs - originMs, slot, kind, label: label.slice(0, TEXT_MAX) };
    });
    return { message: message.slice(0, TEXT_MAX), steps, omitted: all.length - steps.length };
  }
}

function entryOf(atMs: number, event: Json): Entry | null {
  const field = (name: string): string => textOf(event[name]);
  const base = { atMs, slot: field('slot'), message: null };
  switch (event['kind']) {
    case 'frame':
      if (event['isSuspect'] !== true) return null;
      return { ...base, message: field('message'), ...frameOf(event) };
    case 'log':
      if (field('text').trim() === '') return null;
      return { ...base, kind: 'log', label: field('text').trim().slice(0, TEXT_MAX) };
    case 'fault':
      if (field('state') !== 'installed') return null;
      return { ...base, kind: 'fault', label: FAULT_LABELS.get(field('fault')) ?? field('fault') };
    default:
      return null;
  }
}

function frameOf(event: Json): Pick<Entry, 'kind' | 'label' | 'isArrival' | 'exchange'> {
  const frame = textOf(event['frame']);
  const kind = event['isLost'] === true ? 'lost' : 'frame';
  if (frame === 'exchange' || frame === 'exchangeResponse') {
    const dependency = textOf(event['dependency']);
    const nth = numberOrNull(event, 'exchange') ?? 1;
    const label = `${dependency} ${nth}`;
    if (kind === 'frame') return { kind, label, exchange: { dependency, nth } };
    return { kind, label: `${label}: ${frame === 'exchange' ? 'request' : 'response'} lost` };
  }
  const [plain = frame, lost = `${frame} lost`] = LABELS.get(frame) ?? [];
  const isAgain = frame === 'delivery' && (numberOrNull(event, 'attempt') ?? 1) > 1;
  const label = kind === 'lost' ? lost : `${plain}${isAgain ? ' again' : ''}`;
  return { kind, label, isArrival: ARRIVALS.has(frame) };
}

/**
 * The frames of the message, and what its services met from their first frame on: faults up to the
 * first one after the last frame, and the last log line before each step but an arrival.
 */
function entriesOf(message: string, entries: readonly Entry[]): Entry[] {
  const slots = new Set<string>();
  const own = entries.filter((entry) => {
    if (entry.message === message) slots.add(entry.slot);
    return (entry.message ?? message) === message && slots.has(entry.slot);
  });
  const lastFrame = own.findLastIndex((entry) => entry.message !== null);
  const nextFault = own.findIndex(({ kind }, at) => at > lastFrame && kind === 'fault');
  const told = own.slice(0, Math.max(lastFrame, nextFault) + 1);
  return told.filter(({ kind, slot }, at) => {
    if (kind !== 'log') return true;
    const next = told.find((other, later) => later > at && other.slot === slot);
    return next !== undefined && next.kind !== 'log' && next.isArrival !== true;
  });
}

/** Exchanges with one dependency that follow each other become one step: `postgres 1 to 3`. */
function joinExchanges(entries: readonly Entry[]): Entry[] {
  const joined: Entry[] = [];
  for (const entry of entries) {
    const { exchange, slot } = entry;
    const last = joined.at(-1);
    if (exchange && last?.slot === slot && last.exchange?.dependency === exchange.dependency) {
      const label = `${exchange.dependency} ${last.exchange.nth} to ${exchange.nth}`;
      joined[joined.length - 1] = { ...last, label };
    } else joined.push(entry);
  }
  return joined;
}
