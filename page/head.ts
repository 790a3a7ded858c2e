/** The top of the page: the verdict, the time to look at, the reasons and the replay command. */
import type { FaultBand, ReportData } from '../src/report/html/types.js';
import { el } from './dom.js';
import { goTo } from './lists.js';
import type { View } from './view.js';
import { counted, faultName, list, number, time } from './words.js';

const OTHER_FAULTS_MAX = 3;

const MEANINGS: Readonly<Record<string, string>> = {
  held: 'The run passed.',
  violated: 'A safety property was violated.',
  stalled: 'An election, a delivery or a catch-up took longer than its limit.',
  inconclusive: 'The run neither passed nor failed.',
  uncovered: 'A required fault was not triggered, or missed its target.',
  harness: 'lockstep itself failed, which says nothing about the cluster.',
  unfinished: 'The events end before the run did, so it has no verdict.',
};

export function head(view: View): HTMLElement {
  const { report } = view;
  const { verdict, reasons } = report;
  const kind = verdict ?? 'unfinished';
  const badge = el('span', { class: `verdict ${kind}` }, verdict ?? 'not finished');
  const parts: HTMLElement[] = [
    el('p', { class: 'result' }, badge, ` ${MEANINGS[kind] ?? ''} ${comparedText(report)}`),
    el('h1', {}, report.name || 'A run of lockstep'),
    el('p', { class: 'about' }, aboutOf(report)),
    ...headline(view),
  ];
  if (verdict === 'failed') parts.push(el('pre', { tabindex: 0 }, errorOf(report).lead));
  else if (reasons.length > 0) {
    parts.push(el('ul', { class: 'reasons' }, ...reasons.map((text) => el('li', {}, text))));
  }
  if (report.story === null) parts.push(...circumstances(report));
  return el('header', {}, ...parts);
}

/** The end of the head, which follows the timeline if that has a story for the first screen. */
export function afterStory(report: ReportData): HTMLElement | string {
  if (report.story === null) return '';
  const { rest } = errorOf(report);
  const lines = rest === '' ? '' : el('pre', { tabindex: 0 }, rest);
  return el('div', { class: 'after-story' }, lines, ...circumstances(report));
}

/** Above a story stand only the error's first line and the indented ones that follow it. */
function errorOf({ reasons, story }: ReportData): { lead: string; rest: string } {
  const next = reasons.findIndex((line, at) => at > 0 && !line.startsWith(' '));
  const end = story === null || next < 0 ? reasons.length : next;
  return { lead: reasons.slice(0, end).join('\n'), rest: reasons.slice(end).join('\n') };
}

function circumstances({ servers: [, ...changes], replay }: ReportData): HTMLElement[] {
  const parts: HTMLElement[] = [];
  if (changes.length > 0) parts.push(el('p', { class: 'about' }, changes.join('; ')));
  if (replay !== '')
    parts.push(el('p', { class: 'replay' }, 'Run it again: ', el('code', {}, replay)));
  return parts;
}

function comparedText({ compared }: ReportData): string {
  if (compared === null) return '';
  const { equal, replicas } = compared;
  if (replicas.length === 0) return 'No replica was compared with the origin.';
  return `The comparison with the origin found ${counted(equal, 'correct message')} on ${list(replicas)}.`;
}

/** The first finding or the stall, and the faults that can explain it. */
function headline(view: View): HTMLElement[] {
  const { focus, stall } = view.report;
  if (focus === null) return [];
  const { on, atMs, faults } = focus;
  const [nearest, ...others] = faults;
  const link = goTo(view, atMs, time(atMs));
  const paragraph = el('p', { class: 'suspect' });
  if (nearest !== undefined) {
    const name = el('strong', {}, faultName(nearest));
    paragraph.append(
      'Look first at the ',
      name,
      ' at ',
      goTo(view, nearest.fromMs, time(nearest.fromMs)),
      '. ',
    );
  }
  if (on === 'stall')
    paragraph.append(`The stall lasted ${time(stall!.ms)}, counted from `, link, '.');
  else paragraph.append('The first finding is at ', link, '.');
  const none = ` No fault was injected before ${on === 'stall' ? 'it ended' : 'that'}.`;
  paragraph.append(nearest === undefined ? none : othersText(others));
  return [paragraph];
}

function othersText(faults: readonly FaultBand[]): string {
  if (faults.length === 0) return '';
  const names = faults.slice(0, OTHER_FAULTS_MAX).map((fault) => `the ${faultName(fault)}`);
  if (faults.length > names.length)
    names.push(counted(faults.length - names.length, 'other fault'));
  return ` It also coincides with ${list(names)}.`;
}

function aboutOf(report: ReportData): string {
  const { verdict, driver, servers, streams, seed, version, toMs, gaps } = report;
  const since = streams === null ? 'delivery' : 'message';
  const parts = [
    servers[0] ?? `${driver} driver`,
    `seed ${seed ?? 'unknown'}`,
    verdict === 'failed' ? time(toMs) : `${time(toMs)} from the first ${since}`,
  ];
  const [gap] = gaps.ranges;
  if (gap !== undefined) {
    const where =
      gaps.count === 1 ? `${number(gap.first)} to ${number(gap.last)}` : counted(gaps.count, 'gap');
    parts.push(`${counted(gaps.sequences, 'deleted sequence')} in the origin (${where})`);
  }
  if (version !== '') parts.push(`lockstep ${version}`);
  return parts.join(' · ');
}
