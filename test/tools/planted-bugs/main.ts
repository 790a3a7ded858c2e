/**
 * Measures how often and how fast the search finds each planted bug, and that it passes the correct
 * service. It exits with 1 if a goal is missed.
 *
 *     npm run planted-bugs -- --runs 20 --parallel 4 [--only 'ack first' --only correct]
 */
import { parseArgs } from 'node:util';
import { joinLines, table } from '../../../src/base/text.js';
import { parseCount } from '../../../src/base/units.js';
import { refusal } from '../../../src/io/usage-errors.js';
import { MISTAKES, searchCheckout, type SearchRun } from './search.js';

const CORRECT = 'correct';
const SERVICES = [CORRECT, ...MISTAKES];
const BUG_GOAL = { share: 19 / 20, seconds: 60 };
const CORRECT_GOAL = { share: 1, seconds: 180 };

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '20' },
    parallel: { type: 'string', default: '4' },
    only: { type: 'string', multiple: true, default: SERVICES },
  },
});
const runs = parseCount('--runs', values.runs, { min: 1 });
const parallel = parseCount('--parallel', values.parallel, { min: 1 });
const unknown = values.only.find((service) => !SERVICES.includes(service));
if (unknown !== undefined) throw refusal('--only', unknown, `one of ${SERVICES.join(', ')}`);

const results = new Map(values.only.map((service): [string, SearchRun[]] => [service, []]));
const queue = Array.from({ length: runs }, (_, at) =>
  values.only.map((service) => ({ service, seed: at + 1 })),
)
  .flat()
  .values();

function isRight(service: string, { hasPassed, foundBy }: SearchRun): boolean {
  return service === CORRECT ? hasPassed : foundBy !== null;
}

async function work(): Promise<void> {
  for (const { service, seed } of queue) {
    const run = await searchCheckout(service === CORRECT ? '' : service, seed);
    results.get(service)!.push(run);
    const result = run.hasPassed ? 'passed' : run.error.split('\n')[0]!;
    console.error(`${service}, seed ${seed}, ${run.seconds.toFixed(0)} s: ${result}`);
    if (!isRight(service, run)) console.error(run.error);
  }
}

await Promise.all(Array.from({ length: parallel }, work));

const rows = [['service', 'right', 'in time', 'median', 'longest', 'goal', 'found by']];
for (const [service, own] of results) {
  const goal = service === CORRECT ? CORRECT_GOAL : BUG_GOAL;
  const right = own.filter((run) => isRight(service, run));
  const inTime = right.filter(({ seconds }) => seconds <= goal.seconds);
  const times = own.map(({ seconds }) => seconds).sort((one, other) => one - other);
  const isMet = inTime.length >= goal.share * runs;
  if (!isMet) process.exitCode = 1;
  rows.push([
    service,
    ...[right, inTime].map(({ length }) => `${length} of ${runs}`),
    ...[times[Math.floor(runs / 2)]!, times.at(-1)!].map((seconds) => `${seconds.toFixed(0)} s`),
    isMet ? 'met' : 'missed',
    [...new Set(own.flatMap(({ foundBy }) => foundBy ?? []))].join(', '),
  ]);
}
process.stdout.write(joinLines(table(rows)));
