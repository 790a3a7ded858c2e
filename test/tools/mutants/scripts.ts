/**
 * The shortest script that is known for a mutant, as a scenario or a replay file of the first
 * release. by-hand/ holds those that were thought out, whose parts do not kill any more; shrunk/
 * what shrinking a drawn run left. Each kills on the mutated build and holds on the build as it is;
 * every hunt plays it.
 */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import type { Scenario } from '../../../src/scenario/schema.js';
import { parseReplay } from '../../../src/sweep/replay/format-1.js';
import type { SeedFailure } from '../../../src/run/seed-report.js';

export interface KnownScript {
  /** Of the file. */
  readonly text: string;
  readonly byHand: boolean;
}

/** Compiled, this file lies in dist/test/tools/mutants. */
const SCRIPTS = new URL('../../../../test/tools/mutants/scripts/', import.meta.url);

/** Null: there is none. */
export function scriptOf({ id }: { readonly id: string }): KnownScript | null {
  const byHand = textOf(`by-hand/${id}`);
  if (byHand !== null) return { text: byHand, byHand: true };
  const shrunk = textOf(`shrunk/${id}`);
  return shrunk === null ? null : { text: shrunk, byHand: false };
}

/** What a script plays, and the failure that it was written for. */
export function readScript(text: string): {
  readonly scenario: Scenario;
  readonly failure: SeedFailure;
} {
  if (text.startsWith('{')) return parseReplay(text, 'script');
  const scenario = parse(text) as Scenario;
  return { scenario, failure: scenario.sim!.found! };
}

function textOf(name: string): string | null {
  const paths = ['yaml', 'json'].map((end) => fileURLToPath(new URL(`${name}.${end}`, SCRIPTS)));
  const path = paths.find((each) => existsSync(each));
  return path === undefined ? null : readFileSync(path, 'utf8');
}
