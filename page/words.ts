/** Numbers and names as the page writes them. */
import type { FaultBand, LaneRole, Span } from '../src/report/html/types.js';

const NUMBER = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });
const FINE = new Intl.NumberFormat('en', { maximumFractionDigits: 2 });
const SHORT = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });
const LIST = new Intl.ListFormat('en-GB');

/** The width of a letter on the timeline, in pixels. */
export const LETTER = 7;

export const ROLE_WORDS: Readonly<Record<LaneRole, string>> = {
  follower: 'follower',
  preCandidate: 'candidate (pre-vote)',
  candidate: 'candidate',
  leader: 'leader',
  learner: 'learner',
  absent: 'not a member',
  ended: 'down',
  unknown: 'unknown',
  changes: 'several roles',
  starting: 'starting',
  ready: 'running',
};

export function number(value: number): string {
  return NUMBER.format(value);
}

export function short(value: number): string {
  return SHORT.format(value);
}

export function time(ms: number | null): string {
  if (ms === null) return '–';
  if (Math.abs(ms) < 1_000) return `${number(ms)} ms`;
  if (Math.abs(ms) < 120_000) return `${FINE.format(ms / 1_000)} s`;
  return `${FINE.format(ms / 60_000)} min`;
}

/** A time on an axis, with enough digits to tell it from the next one. */
export function tickTime(ms: number, stepMs: number): string {
  const [unitMs, unit] = Math.abs(ms) < 1_000 ? [1, 'ms'] : [1_000, 's'];
  const digits = Math.min(6, Math.max(0, Math.ceil(Math.log10(unitMs / stepMs)) + 1));
  return `${Number((ms / unitMs).toFixed(digits))} ${unit}`;
}

export function counted(count: number, thing: string): string {
  return `${number(count)} ${thing}${count === 1 ? '' : 's'}`;
}

export function batches(count: number): string {
  return `${number(count)} ${count === 1 ? 'batch' : 'batches'}`;
}

export function list(words: readonly string[]): string {
  return LIST.format(words);
}

export function shortened(text: string, most: number): string {
  return text.length > most ? `${text.slice(0, most - 1)}…` : text;
}

/** Breaks a name into lines, after a hyphen or a space if it has one. The last line may be cut. */
export function wrapped(name: string, letters: number, lines: number): string[] {
  if (name.length <= letters || lines === 1) return [shortened(name, letters)];
  const start = name.slice(0, letters);
  const end = /^.+[-_. ]/.exec(start)?.[0].length ?? letters;
  return [name.slice(0, end), ...wrapped(name.slice(end), letters, lines - 1)];
}

export function roleName({ role, isFrozen }: Span): string {
  if (!isFrozen) return ROLE_WORDS[role];
  return role === 'ready' ? 'frozen' : `frozen ${ROLE_WORDS[role]}`;
}

export function targetOf({ slot, links }: FaultBand): string {
  if (slot === 'cluster') return 'the cluster';
  return slot || links || 'the origin';
}

export function faultName(fault: FaultBand): string {
  return `${fault.kind} of ${targetOf(fault)}`;
}
