/** Reads a scenario with `streams` for a command that runs it under many seeds. */
import { ruleError } from '../../base/errors.js';
import { objectOf } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { planStreams, type PlanOptions, type StreamsPlan } from '../../qualify/plan.js';
import { hasStreams, scenarioSource } from '../../scenario/parse.js';
import { recipeNames, scenarioFile } from '../packaged.js';

/** Returns the plan for each seed. Errors: usage, already from this call. */
export function seededScenario(word: string, options: PlanOptions): (seed: number) => StreamsPlan {
  const { path } = scenarioFile(word, recipeNames());
  const { raw, where } = scenarioSource(path, options.readFile);
  if (!hasStreams(raw))
    throw ruleError(
      plain(word),
      'it lists no streams; lockstep run --on nats runs such a scenario',
    );
  // The streams' files are read once, and the faults are generated for each seed.
  const { streams } = planStreams({ raw, where }, options).scenario;
  return (seed) => planStreams({ raw: { ...objectOf(raw), streams, seed }, where }, options);
}
