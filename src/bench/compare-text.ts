/** A comparison with an earlier result, as people read it. */
import { listed, table } from '../base/text.js';
import { isSteady } from './compare.js';
import { short, valueText } from './text.js';
import type { Comparison } from './types.js';

/** @param path  of the earlier result */
export function comparisonLines({ figures, ...found }: Comparison, path: string): string[] {
  const rows = figures.map(({ name, unit, before, now, ratio, change }) => [
    name,
    valueText(before, unit),
    valueText(now, unit),
    `${short(ratio)} x`,
    change === 'none' ? '' : change,
  ]);
  const title = ['', 'before', 'now', 'ratio', ''];
  return [...table([title, ...rows], new Set([1, 2, 3])), conclusion({ figures, ...found }, path)];
}

function conclusion({ verdict, machineRatio, figures }: Comparison, path: string): string {
  if (verdict === 'notSlower') return `not slower than ${path}`;
  if (verdict === 'unclear' && !isSteady(machineRatio)) {
    const [times, how] = machineRatio < 1 ? [1 / machineRatio, 'slower'] : [machineRatio, 'faster'];
    return `unclear: the machine itself was ${short(times)} times ${how} than for ${path}`;
  }
  const names = figures.filter(({ change }) => change === verdict).map(({ name }) => name);
  if (verdict === 'slower') return `slower than ${path}: ${listed(names)}`;
  return `unclear: ${listed(names)} may be slower than in ${path}; measure both with more --runs`;
}
