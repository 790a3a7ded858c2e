/** Reads a scenario with `streams` for a command that runs it under many seeds. */
import { getOrInsert } from '../../base/collections.js';
import { ruleError } from '../../base/errors.js';
import { objectOf, type Json } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import type { ReadFile } from '../../io/source.js';
import { planStreams, type PlanOptions, type StreamsPlan } from '../../qualify/plan.js';
import { hasStreams, scenarioSource } from '../../scenario/parse.js';
import { recipeNames, scenarioFile } from '../packaged.js';

/**
 * Returns the plan for each seed. Errors: usage, already from this call.
 *
 * @param defaults  for the keys that the file leaves out
 */
export function seededScenario(
  word: string,
  options: PlanOptions,
  defaults: Json = {},
): (seed: number) => StreamsPlan {
  const { path } = scenarioFile(word, recipeNames());
  const { raw, where } = scenarioSource(path, options.readFile);
  if (!hasStreams(raw))
    throw ruleError(
      plain(word),
      'it lists no streams; lockstep run --on nats runs such a scenario',
    );
  // The streams' files are read once, and the faults are generated for each seed.
  const texts = new Map<string, ReturnType<ReadFile>>();
  const readFile: ReadFile = (file, ...rest) =>
    getOrInsert(texts, file, () => options.readFile(file, ...rest));
  const planOf = (fields: Json): StreamsPlan =>
    planStreams(
      { raw: { ...defaults, ...objectOf(raw), ...fields }, where },
      { ...options, readFile },
    );
  planOf({});
  return (seed) => planOf({ seed });
}
