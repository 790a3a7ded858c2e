/** Runs a scenario file as a test and runs the test's own checks on the result. */
import { expect, type TestContext } from 'vitest';
import { loadHasher } from '../../base/hasher.js';
import type { TestDriver } from '../../drivers/driver-names.js';
import { driverOf, selectDrivers } from '../../drivers/drivers.js';
import { loggedScenario } from '../../report/event-log.js';
import { commandLine } from '../../io/program.js';
import { readInput } from '../../io/input-file.js';
import { scenarioSource, withSeed } from '../../scenario/parse.js';
import { play, type PlayResult } from '../../run/play.js';
import type { Asked } from './environment.js';
import { follow } from './evidence.js';
import { planForDrivers } from '../../run/supported-faults.js';

/** Additional checks on a run that held. */
export type Check = (result: PlayResult) => void | Promise<void>;

interface FileTest {
  readonly file: string;
  readonly on: TestDriver;
  readonly check: Check | undefined;
}

/** The body of the test. */
export async function testFile(
  { file, on, check }: FileTest,
  asked: Asked,
  context: TestContext,
): Promise<void> {
  const { annotate, signal } = context;
  const driver = driverOf('on', on);
  const hasher = await loadHasher();
  const { raw, where } = scenarioSource(file, readInput, console.warn);
  const players = selectDrivers([driver], 'use on:');
  const planned = planForDrivers(raw, where, readInput, { players });
  const followed = await follow(context, on, asked.seed ?? planned.seed);
  const { seed, replay: again } = followed.run;
  const { evidence } = followed;
  const replay = commandLine(['run', file, '--on', on, '--seed', String(seed)]);
  const plan = withSeed(planned, seed);
  evidence.begins(plan, on, loggedScenario(plan, on).faults);
  const playing = play(plan, { driver, hasher, replay, signal, onEvent: evidence.event });
  followed.ending = playing.then(evidence.ended);
  await followed.ending;
  const result = await playing;
  try {
    expect(result).toHaveHeld();
    await check?.(result);
  } catch (error) {
    const isHeld = result.summary.verdict === 'held';
    await annotate([`replay: ${isHeld ? again : replay}`, ...evidence.lines].join('; '), 'error');
    throw error;
  }
}
