/** The totals of a measurement against its goals, as lines and as the page in `results`. */
import { joinLines } from '../../../src/base/text.js';
import { BUG_NAMES, BUGS } from './bugs.js';
import { briefOf, type DrawnService } from './description.js';
import type { Measured } from './search-process.js';
import { isRight, type Verdict } from './verdict.js';

export interface Result extends Measured {
  readonly service: DrawnService;
}

export interface Goal {
  readonly text: string;
  readonly isMet: boolean;
}

const FOUND_PERCENT = 95;
const UNDECIDED_MAX = 2;

export function goalsOf(results: readonly Result[]): Goal[] {
  const broken = results.filter(({ service }) => service.bug !== null);
  const correct = results.filter(({ service }) => service.bug === null);
  const found = countOf(broken, 'found');
  const needed = Math.ceil((broken.length * FOUND_PERCENT) / 100);
  const failed = countOf(correct, 'found') + countOf(correct, 'faultless');
  const undecided = countOf(results, 'undecided');
  const harness = countOf(results, 'harness');
  const goal = (figure: string, limit: string, isMet: boolean): Goal => ({
    text: `${figure} (goal: ${limit}): ${isMet ? 'met' : 'missed'}`,
    isMet,
  });
  return [
    goal(`broken and found: ${found} of ${broken.length}`, `at least ${needed}`, found >= needed),
    goal(`correct and failed: ${failed} of ${correct.length}`, 'none', failed === 0),
    goal(
      `undecided: ${undecided} of ${results.length}`,
      `at most ${UNDECIDED_MAX}`,
      undecided <= UNDECIDED_MAX,
    ),
    goal(`harness errors: ${harness} of ${results.length}`, 'none', harness === 0),
  ];
}

export function lineOf({ service, verdict, fault, seconds, cpuSeconds }: Result): string {
  const answer = fault === null ? verdict : `${verdict} by ${fault}`;
  const mark = isRight(service, { verdict }) ? '' : ' (wrong)';
  const cost = `${seconds.toFixed(0)} s, ${cpuSeconds.toFixed(1)} s CPU`;
  return `${service.seed}: ${briefOf(service)} | ${answer}${mark} | ${cost}`;
}

export function costOf(results: readonly Result[]): string {
  const mean = (key: 'seconds' | 'cpuSeconds'): string =>
    (results.reduce((sum, result) => sum + result[key], 0) / (results.length || 1)).toFixed(0);
  return `mean of a search: ${mean('seconds')} s, and ${mean('cpuSeconds')} s of CPU`;
}

export function pageOf(results: readonly Result[], command: string): string {
  const servers = new Set(results.flatMap(({ server }) => server ?? []));
  const wrong = results.filter((result) => !isRight(result.service, result));
  const rows = BUG_NAMES.map((name) => {
    const own = results.filter(({ service }) => service.bug?.name === name);
    const faults = [...new Set(own.flatMap(({ fault }) => fault ?? []))].join(', ');
    return `| \`${name}\` | ${BUGS[name].text} | ${countOf(own, 'found')} of ${own.length} | ${faults} |`;
  });
  return joinLines([
    '# Drawn services',
    '',
    'This page measures the [fault search](../docs/service.md) on services that a seed draws',
    '(`test/tools/drawn-services`). Each is correct or has one planted bug. Its test sends about ten messages, awaits',
    '`settled()`, and checks that each took effect once. The search has its default options.',
    '',
    'A service counts as found, or a correct one as failed, if the search failed it under a fault or named a stall after a',
    'fault. A failure without a fault finds no bug, but counts against a correct service. `--controls` checks the labels',
    'without the search: it applies one fault by hand, to the service and to the same shape without the bug.',
    '',
    `Written on nats-server ${[...servers].join(', ')} by the command:`,
    '',
    '```',
    command,
    '```',
    '',
    ...[...goalsOf(results).map(({ text }) => text), costOf(results)].map((text) => `- ${text}`),
    '',
    '| bug | the service | found | by |',
    '| --- | --- | --- | --- |',
    ...rows,
    ...(wrong.length === 0 ? [] : ['', '## Wrong answers', '', '```', ...wrong.map(lineOf), '```']),
  ]);
}

function countOf(results: readonly Result[], verdict: Verdict): number {
  return results.filter((result) => result.verdict === verdict).length;
}
