/** The HTML reports of runs with `streams`, and the pages that lead to them. */
import { changeLines, type ConfigChanges } from '../../base/config-changes.js';
import { serverText } from '../../base/server-summary.js';
import { counted, duration, grouped } from '../../base/text.js';
import { version } from '../../io/version.js';
import type { IndexCell, IndexData } from '../../report/html/index-types.js';
import { untestedLines } from '../../report/untested.js';
import type { TimedEvent } from '../../run/events.js';
import type { Reason } from '../../run/types.js';
import { defaultLines } from '../defaults.js';
import { labelOf } from '../findings.js';
import type { StreamsRun } from '../run.js';
import {
  cellText,
  columnsOf,
  headingsOf,
  reasonLines,
  seedsText,
  type Comparison,
} from './compare.js';
import { seenText, shrunkText, type StreamsSweepSummary } from './sweep.js';

const TONES = { 'no worse': 'held', worse: 'violated', inconclusive: 'inconclusive' } as const;

/** All events of a run, from `run` to `summary`. */
export function eventsOf(
  { plan, summary, events, endMs }: StreamsRun,
  replay: string,
): TimedEvent[] {
  const { name, seed, upgradeTo, config, streams } = summary;
  const server = { version: summary.version, upgradeTo, config };
  const reasons = [
    ...summary.reasons,
    ...streams.flatMap(({ name: stream, verdict, reasons: texts }): Reason[] =>
      verdict === 'held' ? [] : texts.map((text) => ({ verdict, text: `${stream}: ${text}` })),
    ),
  ];
  const whole = { ...summary, driver: 'nats', replay } as const;
  return [
    { atMs: 0, body: { kind: 'run', name, driver: 'nats', seed, version: version(), server } },
    { atMs: 0, body: { kind: 'config', plan: { name, seed, faults: plan.faults } } },
    ...events,
    { atMs: endMs, body: { kind: 'summary', summary: whole, reasons } },
  ];
}

export function comparisonPage(comparison: Comparison): IndexData {
  const { result, old, new: next, runs, rows, config, elapsedMs } = comparison;
  const cellsOf = (row: Comparison['rows'][number]): IndexCell[] =>
    columnsOf(row).map((cell) =>
      cell === null ? { text: '' } : linked(cellText(cell), cell.report),
    );
  return {
    name: `nats-server ${next} compared with ${old}`,
    verdict: result,
    index: {
      tone: TONES[result],
      about: [
        `at least ${counted(runs, 'run')} of each scenario`,
        seedsText(comparison),
        duration(elapsedMs, 0),
        ownVersion(),
      ],
      notes: [
        ...reasonLines(rows),
        ...defaultLines(comparison.changedDefaults),
        ...configNote(config),
        ...untestedLines(comparison.notTested),
      ],
      head: headingsOf(comparison),
      rows: rows.map((row) => [{ text: row.result }, { text: row.name }, ...cellsOf(row)]),
    },
  };
}

export function sweepPage(summary: StreamsSweepSummary): IndexData {
  const { verdict, seeds, streams, heldStreams, findings, config, elapsedMs } = summary;
  const held = seeds.filter((seed) => seed.verdict === 'held').length;
  const gaps = seeds.flatMap(({ seed, gap }) =>
    gap === null ? [] : `undecided: seed ${seed}: ${gap}`,
  );
  return {
    name: `A sweep on ${serverText(summary)}`,
    verdict,
    index: {
      tone: verdict,
      about: [
        `${grouped(held)} of ${counted(seeds.length, 'cluster')} passed`,
        `${grouped(heldStreams)} of ${counted(streams, 'stream')} passed`,
        duration(elapsedMs, 0),
        ownVersion(),
      ],
      notes: [...gaps, ...configNote(config), ...untestedLines(summary.notTested)],
      head: ['finding', 'example', 'looks like', 'seen', 'shrunk'],
      rows: findings.map((group) => [
        linked(labelOf(group), group.report),
        { text: `${group.stream ?? 'server'}: ${group.text}` },
        { text: group.known ?? '' },
        { text: seenText(group, seeds.length) },
        { text: shrunkText(group) },
      ]),
    },
  };
}

function linked(text: string, report: string | null): IndexCell {
  return report === null ? { text } : { text, link: report };
}

function configNote(config: ConfigChanges | null): string[] {
  return config === null ? [] : [changeLines(config).join('; ')];
}

function ownVersion(): string {
  return `lockstep ${version()}`;
}
