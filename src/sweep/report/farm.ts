/** A farm for people: the sweep, then the kept replays and the planted fault. */
import type { FarmSummary, KeptReplay } from '../farm/summary.js';
import { renderSweep, type SweepDetail } from './text.js';
import { counted, grouped, printable } from '../../base/text.js';

export function renderFarm(summary: FarmSummary, detail: SweepDetail): string {
  const { kept, planted, failures } = summary.farm;
  const { found, missed } = planted;
  const again = Object.entries(failures).filter(([, seeds]) => seeds > 1);
  const lines = [
    ...again.map(([property, seeds]) => `${grouped(seeds)} seeds failed: ${printable(property)}`),
    ...kept.map(keptText),
    `planted fault: found ${grouped(found)} of ${counted(found + missed.length, 'time')}`,
    ...missed.slice(0, 1).map((seed) => `  not found in seed ${seed}: this farm finds too little`),
  ];
  return `${lines.join('\n')}\n${renderSweep(summary, detail)}`;
}

/** The outcome of a kept replay in one line. */
export function keptText({ file, failure, isNew }: KeptReplay): string {
  const where = printable(file);
  if (failure === null) return `${where}: passes in this version`;
  const what = printable(`${failure.property}: ${failure.text}`);
  return `${where}: ${isNew ? 'new' : 'still fails'}: ${what}`;
}
