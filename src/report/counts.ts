/** Replicas compared by the counts of their servers, as text for people. */
import type { CountsReport } from '../verify/replicas/counts.js';
import { counted, countsText, duration, listed, printed, table } from '../base/text.js';
import { sizeText } from './verify.js';

export function renderCounts(report: CountsReport): string {
  const rows = Object.entries(report.replicas).map(([server, { leader, current, state }]) => [
    `replica ${server}`,
    leader ? 'leader' : current ? 'current' : 'not current',
    ...(state === null ? ['no answer'] : [countsText(state), sizeText(state.bytes)]),
  ]);
  const { looks, watchedMs } = report;
  const watched = looks === 1 ? '' : ` in ${duration(watchedMs)}`;
  return printed([
    countsHeadline(report),
    '',
    ...table(rows, new Set()),
    `counted   ${counted(looks, 'time')}${watched}: ${report.claim}`,
    `next      ${report.next}`,
  ]);
}

/** The result in one line: the first line of the text, and all that a monitor shows. */
export function countsHeadline({ result, reason, stream, replicas }: CountsReport): string {
  const names = listed(Object.keys(replicas));
  const why = reason === null ? '' : `: ${reason}`;
  return `${result}: ${stream.name} on ${names}, by the counts of their servers${why}`;
}
