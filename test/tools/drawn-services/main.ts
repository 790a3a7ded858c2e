/**
 * Measures the fault search on drawn services, and exits with 1 if a goal is missed. After Ctrl-C it
 * prints the totals of the searches that have ended.
 *
 *     npm run drawn-services -- [--seed 1] [--broken 80] [--correct 40] [--parallel 4]
 *       [--only SEED,…] [--out FILE] [--write] [--controls]
 *
 * `--out` appends each result as a line of JSON. The results that it has already count, so a long
 * measurement of one build can be made in parts. `--controls` checks the labels in place of the search.
 */
import { setMaxListeners } from 'node:events';
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pLimit from 'p-limit';
import { ruleError, toErrorData } from '../../../src/base/errors.js';
import { isObject, objectOf } from '../../../src/base/json.js';
import { parseCount } from '../../../src/base/units.js';
import { ARTIFACTS_DIR } from '../../../src/io/layout.js';
import { defaultBinary } from '../../../src/nats/servers/binary.js';
import { parseFlags, runProgram } from '../../support/program.js';
import { runControl } from './control.js';
import { briefOf, type DrawnService } from './description.js';
import { drawService, seedsFrom } from './draw.js';
import { measureSearch } from './search-process.js';
import { costOf, goalsOf, lineOf, pageOf, type Result } from './totals.js';
import { isRight } from './verdict.js';

/** Calls `work` for each service, and returns the results that were complete before a signal. */
type ForEach = <T>(
  work: (service: DrawnService) => Promise<T>,
  onResult: (result: T, service: DrawnService) => void,
) => Promise<T[]>;

const PAGE = 'results/drawn-services.md';
const WRONG_ANSWERS = join(ARTIFACTS_DIR, 'drawn-services');
const SEED = { min: 1, max: 1e9 };
const COUNT = { min: 0, max: 1e4 };

const stop = new AbortController();
const { signal } = stop;

async function main(words: readonly string[]): Promise<number> {
  const flags = parseFlags({
    seed: { type: 'string', default: '1' },
    broken: { type: 'string', default: '80' },
    correct: { type: 'string', default: '40' },
    parallel: { type: 'string', default: '4' },
    only: { type: 'string' },
    out: { type: 'string' },
    write: { type: 'boolean', default: false },
    controls: { type: 'boolean', default: false },
  });
  const seeds =
    flags.only?.split(',').map((seed) => parseCount('--only', seed, SEED)) ??
    seedsFrom(parseCount('--seed', flags.seed, SEED), {
      broken: parseCount('--broken', flags.broken, COUNT),
      correct: parseCount('--correct', flags.correct, COUNT),
    });
  if (seeds.length === 0) throw ruleError('--broken', 'there is no service: write at least 1');
  if (flags.controls && (flags.write || flags.out !== undefined)) {
    throw ruleError('--controls', 'it stores nothing: leave out --write and --out');
  }
  const limit = pLimit(parseCount('--parallel', flags.parallel, { min: 1, max: 64 }));
  await defaultBinary();
  const earlier = resultsIn(flags.out).filter(({ service }) => seeds.includes(service.seed));
  setMaxListeners(0, signal);
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => stop.abort());

  const done = new Set(earlier.map(({ service }) => service.seed));
  const services = [...new Set(seeds)].filter((seed) => !done.has(seed)).map(drawService);
  const forEach: ForEach = async (work, onResult) => {
    const results = await limit.map(services, async (service) => {
      const result = signal.aborted ? null : await work(service);
      if (result === null || signal.aborted) return [];
      onResult(result, service);
      return [result];
    });
    const complete = results.flatMap((each) => each);
    if (signal.aborted) console.log(`stopped after ${complete.length} of ${services.length}`);
    return complete;
  };
  if (flags.controls) return (await checkLabels(forEach)) && !signal.aborted ? 0 : 1;

  const results = [...earlier, ...(await measure(forEach, flags.out))];
  const goals = goalsOf(results);
  console.log([...goals.map(({ text }) => text), costOf(results)].join('\n'));
  if (signal.aborted) return 1;
  if (flags.write) writeFileSync(PAGE, pageOf(results, commandOf(words)));
  return goals.every(({ isMet }) => isMet) ? 0 : 1;
}

/** Creates the file, so that a bad path fails at once. Errors: usage. */
function resultsIn(out: string | undefined): Result[] {
  if (out === undefined) return [];
  try {
    const lines = readFileSync(out, { encoding: 'utf8', flag: 'a+' }).split('\n');
    const results = lines.filter((line) => line !== '').map((line) => JSON.parse(line) as unknown);
    if (!results.every((each) => isObject(objectOf(each)['service'])))
      throw new Error('a line is no result');
    return results as Result[];
  } catch (error) {
    const { message } = toErrorData(error);
    throw ruleError('--out', `${message}: name a new file, or one that --out has written`);
  }
}

async function measure(forEach: ForEach, out: string | undefined): Promise<Result[]> {
  const folderOf = ({ seed }: DrawnService): string => join(WRONG_ANSWERS, String(seed));
  console.log(`the output of each wrong answer is kept in ${WRONG_ANSWERS}`);
  return forEach(
    async (service) => {
      const measured = await measureSearch(service.seed, folderOf(service), signal);
      if (signal.aborted || isRight(service, measured))
        rmSync(folderOf(service), { recursive: true });
      return { service, ...measured };
    },
    (result) => {
      console.log(lineOf(result));
      if (out !== undefined) appendFileSync(out, `${JSON.stringify(result)}\n`);
    },
  );
}

async function checkLabels(forEach: ForEach): Promise<boolean> {
  const controls = await forEach(
    (service) => runControl(service, signal),
    ({ holds, text }, service) => {
      console.log(`${service.seed}: ${briefOf(service)} | ${holds ? 'holds' : 'wrong'} | ${text}`);
    },
  );
  const held = controls.filter(({ holds }) => holds).length;
  console.log(`labels that hold: ${held} of ${controls.length}`);
  return held === controls.length;
}

/** The page names no path of the machine, so `--out` is left out. */
function commandOf(words: readonly string[]): string {
  const kept = words.filter((word, at) => !word.startsWith('--out') && words[at - 1] !== '--out');
  return `npm run drawn-services -- ${kept.join(' ')}`;
}

await runProgram('drawn-services', main);
