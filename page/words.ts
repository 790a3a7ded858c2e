/** Numbers and names as the page writes them. */
import type { LaneRole } from '../src/report/html/types.js';

const NUMBER = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });
const FINE = new Intl.NumberFormat('en', { maximumFractionDigits: 2 });
const SHORT = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });

export const ROLE_WORDS: Readonly<Record<LaneRole, string>> = {
  follower: 'follower',
  preCandidate: 'candidate (pre-vote)',
  candidate: 'candidate',
  leader: 'leader',
  ended: 'down',
  unknown: 'not known',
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
