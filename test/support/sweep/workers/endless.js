/** A worker of a sweep that never ends with seed 1. */
import './imported.js';

export default function play({ seed }) {
  if (seed === 1) return new Promise(() => undefined);
  return { report: { seed, failure: null, simulatedMs: 1, cells: {} }, trace: null };
}
