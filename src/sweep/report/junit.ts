/**
 * A sweep as a JUnit report. Each failed seed is a case, and all other seeds together are one (in a
 * merged sweep, one per shard). So the report stays small for any number of seeds.
 */
import type { Gate } from '../coverage.js';
import { nothingCompared, type FailedSeed, type SweepSummary } from '../summary.js';
import { missedFaults, missedText } from './coverage.js';
import { junitCase, renderJunit, type JunitCase, type JunitSuite } from '../../io/junit-suite.js';
import { counted, printable } from '../../base/text.js';

export function junitOf(summary: SweepSummary): string {
  const { asked, failed, gates, faults, verdict, ended, wallSeconds } = summary;
  // A shard is not judged by gates and faults: they are cases of the merged sweep.
  const judged = asked.shard === null ? gates : [];
  const absent = asked.shard === null ? missedFaults(faults) : [];
  const missed = absent.length > 0 || judged.some(({ times }) => times === 0);
  const cases = [
    ...failed.map(failedCase),
    ...judged.map(gateCase),
    ...absent.map(faultCase),
    ...blocksOf(summary).map((name) => junitCase(name)),
  ];
  const isSaid = failed.some((seed) => seed.verdict === verdict);
  if (verdict !== 'held' && !isSaid && !(verdict === 'uncovered' && missed)) {
    const why = nothingCompared(summary)[0]?.text ?? `the sweep did not finish (${ended})`;
    const message = `${verdict}: ${why}`;
    cases.push(junitCase('to its end', { kind: 'error', type: verdict, message }));
  }
  const name = `lockstep sweep: ${asked.scenario ?? 'drawn runs'}`;
  return renderJunit({ name, cases, seconds: wallSeconds, properties: propertiesOf(summary) });
}

function failedCase({ seed, verdict, property, text, replay }: FailedSeed): JunitCase {
  return junitCase(`seed ${seed}`, {
    kind: verdict === 'harness' ? 'error' : 'failure',
    type: `${verdict}: ${property}`,
    message: `${property}: ${text}`,
    lines: [`replay: ${replay}`],
  });
}

function gateCase(gate: Gate): JunitCase {
  const name = `must hit ${gate.mustHit}`;
  if (gate.times > 0) return junitCase(name);
  return junitCase(name, { kind: 'failure', type: 'uncovered', message: missedText(gate) });
}

/** A demanded fault that happened in no seed. */
function faultCase({ name, text }: ReturnType<typeof missedFaults>[number]): JunitCase {
  return junitCase(`fault ${name}`, { kind: 'failure', type: 'uncovered', message: text });
}

/** The coverage, with one property per cell: `coverage leader:skipping:kill`. */
function propertiesOf({ coverage }: SweepSummary): NonNullable<JunitSuite['properties']> {
  return Object.entries(coverage).map(([cell, times]) => ({
    '@name': printable(`coverage ${cell}`),
    '@value': times,
  }));
}

function blocksOf({ asked, seeds, failed, shards }: SweepSummary): string[] {
  const first = `from ${asked.first} on`;
  if (shards !== undefined) {
    return shards.map((each) => `shard ${each.shard}: ${counted(each.seeds, 'seed')} ${first}`);
  }
  const others = seeds - failed.length;
  const shard = asked.shard === null ? '' : `shard ${asked.shard}: `;
  return others === 0 ? [] : [`${shard}${counted(others, 'other seed')} ${first}`];
}
