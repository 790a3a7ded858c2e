/** The figures of the performance page and the README, from the result of `npm run figures`. */
import { readFileSync } from 'node:fs';
import { RESULT_FILE, type Published } from '../../../bench/published.js';
import {
  faultHead,
  faultLine,
  scaleLine,
  short,
  spreadText,
  valueText,
} from '../../../src/bench/text.js';
import { MIRROR_ON_DISK, type Figure } from '../../../src/bench/types.js';
import type { Part, Table } from './tables.js';

const PAGE = 'docs/performance.md';
const { figures, faults, machine, processor, load, server, beside, besideCommand } = JSON.parse(
  readFileSync(RESULT_FILE, 'utf8'),
) as Published;
const CORES = `${machine.cores} ${load < machine.cores / 2 ? 'idle' : 'busy'} cores`;
const MIRRORS = [
  ['lockstep, journals on disk (`--sync never`)', MIRROR_ON_DISK, 'threads'],
  ['lockstep, in memory', 'mirror', 'threads'],
  [`nats-server ${server}, on disk`, 'mirror', 'nats'],
] as const;

export function figureTables(row: (...cells: readonly string[]) => string): Table[] {
  const mirrors = MIRRORS.map(([title, name, on]) => {
    const figure = beside.figures.find((each) => each.name === name && each.on === on)!;
    const ratio = on === 'nats' ? 1 : beside.ratios.find((each) => each.name === name)!.ratio;
    return { cells: [title, medianText(figure), `${short(ratio)} x`], range: spreadText(figure) };
  });
  const times = figures.filter(({ name }) => /^(gap|commit)/.test(name));
  return [
    {
      page: PAGE,
      name: 'throughput',
      columns: ['mirror', 'median', 'ratio', 'all runs'],
      rows: mirrors.map(({ cells, range }) => row(...cells, range)),
    },
    {
      page: PAGE,
      name: 'figures',
      columns: ['figure', 'median', 'all runs', 'work'],
      rows: times.map((each) => row(each.name, medianText(each), spreadText(each), each.what)),
    },
  ];
}

export function figureParts(): Part[] {
  const lines = faults.map((fault) => faultLine({ name: fault.name, figures }, fault, fault.name));
  const where = `${CORES} (${processor}, load ${load.toFixed(1)} at the start) with Node ${machine.node}`;
  const onDisk = beside.figures.find(
    ({ name, on }) => name === MIRROR_ON_DISK && on === 'threads',
  )!;
  const speed = `Three replicas mirror ${medianText(onDisk)} of 128 bytes on ${CORES}, with journals on disk and \`--sync never\``;
  return [
    { page: 'README.md', name: 'headline', text: `${speed} ([method and more figures](${PAGE})).` },
    { page: PAGE, name: 'machine', text: `These figures were measured on ${where}.` },
    { page: PAGE, name: 'command', text: `\`lockstep ${besideCommand}\` prints these rates:` },
    {
      page: PAGE,
      name: 'chart',
      text: ['```', faultHead(faults[0]!), ...lines, scaleLine(faults), '```'].join('\n'),
    },
  ];
}

function medianText({ median, unit }: Figure): string {
  return valueText(median, unit);
}
