/** The figures of the performance page and the README, from the result of `npm run goals`. */
import { readFileSync } from 'node:fs';
import {
  figureOf,
  figureText,
  GOAL_COLUMNS,
  goalRows,
  RESULT_FILE,
  type GoalsResult,
} from '../../../bench/goals.js';
import { faultHead, faultLine, scaleLine } from '../../../src/bench/text.js';
import type { Part, Table } from './tables.js';

const PAGE = 'docs/performance.md';
const { figures, faults, machine, processor, load, server, problems } = JSON.parse(
  readFileSync(RESULT_FILE, 'utf8'),
) as GoalsResult;
const CORES = `${machine.cores} ${load < machine.cores / 2 ? 'idle' : 'busy'} cores`;

export function figureTables(row: (...cells: readonly string[]) => string): Table[] {
  const rows = goalRows(figures).map((cells) => row(...cells));
  const beside = (title: string, name: string): string =>
    row(title, figureText(figureOf(figures, name)), figureText(figureOf(figures, name, 'nats')));
  return [
    { page: PAGE, name: 'figures', columns: GOAL_COLUMNS, rows },
    {
      page: 'README.md',
      name: 'headline',
      columns: [`3 replicas, ${CORES}`, 'lockstep, in memory', `nats-server ${server}, on disk`],
      rows: [beside('mirror, 128 bytes', 'mirror')],
    },
  ];
}

export function figureParts(): Part[] {
  const lines = faults.map((fault) => {
    const { name, on } = fault;
    const own = { name, figures: figures.filter((figure) => figure.on === on) };
    return faultLine(own, fault, on === 'nats' ? '  on nats' : name);
  });
  const where =
    `${CORES} (${processor}, load ${load.toFixed(1)} at the start), Node ${machine.node}, ` +
    `nats-server ${server}.`;
  const failed = problems.map(({ measurement }) => `A run of "${measurement}" failed.`);
  return [
    { page: PAGE, name: 'machine', text: [where, ...failed].join('\n') },
    {
      page: PAGE,
      name: 'chart',
      text: ['```', faultHead(faults[0]!), ...lines, scaleLine(faults), '```'].join('\n'),
    },
  ];
}
