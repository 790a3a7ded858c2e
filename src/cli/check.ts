/** `lockstep check`: validates scenarios and replay files, and starts nothing. */
import { attempt, EXIT_USAGE, toErrorData } from '../base/errors.js';
import { objectOf } from '../base/json.js';
import { inOneLine } from '../base/one-line.js';
import { counted, listed, printed } from '../base/text.js';
import { driverOf, selectDrivers } from '../drivers/drivers.js';
import { natsDriverWith } from '../drivers/nats/driver.js';
import { readInput } from '../io/input-file.js';
import { readText, shownPath, type ScenarioSource } from '../io/source.js';
import { BINARY } from '../nats/servers/cache.js';
import { planStreams } from '../qualify/plan.js';
import type { Driver } from '../run/driver.js';
import { planForDrivers } from '../run/supported-faults.js';
import { hasStreams, scenarioSource } from '../scenario/parse.js';
import { scenarioFile } from './packaged.js';
import { readReplay } from './sweep/replay.js';
import { warn } from './warn.js';

/** A file is valid or not, whichever servers this machine has. No binary is looked up or started. */
const DRIVERS: readonly Driver[] = [
  driverOf('check', 'threads'),
  driverOf('check', 'sim'),
  natsDriverWith({ binary: BINARY, upgradeTo: BINARY }),
];

/** Prints a line for each file, and returns the exit code. */
export function check(words: readonly string[]): number {
  let code = 0;
  for (const word of words) {
    try {
      const text = describeFile(scenarioFile(word).path);
      process.stdout.write(printed([`valid: ${shownPath(word)}: ${text}`]));
    } catch (error) {
      const refusal = toErrorData(error);
      if (refusal.code !== 'usage') throw error;
      process.stderr.write(`lockstep: ${inOneLine(refusal.message)}\n`);
      code = EXIT_USAGE;
    }
  }
  return code;
}

/** Errors: usage. */
function describeFile(path: string): string {
  const text = readText('scenario', path, readInput);
  // The first format of replay files is JSON with a plan. Later ones are scenarios.
  if ('plan' in objectOf(attempt((): unknown => JSON.parse(text)))) {
    return `${counted(readReplay(path).plan.faults.length, 'fault')}; runs with lockstep replay`;
  }
  const source = scenarioSource(path, readInput, warn);
  return hasStreams(source.raw) ? describeStreams(source) : describeMirror(source);
}

function describeStreams(source: ScenarioSource): string {
  const { streams, faults } = planStreams(source, { readFile: readInput, canUpgrade: true });
  return `${counted(streams.length, 'stream')}, ${counted(faults.length, 'fault')}; runs on nats`;
}

/** Errors: usage. If no driver can run the scenario, the error is that of the default driver. */
function describeMirror({ raw, where }: ScenarioSource): string {
  const { replicas, faults } = planForDrivers(raw, where, readInput);
  const checkOn = (driver: Driver): Driver => {
    const players = selectDrivers([driver], 'use --on');
    const plan = planForDrivers(raw, where, readInput, { players });
    driver.check?.(plan);
    return driver;
  };
  const able = DRIVERS.filter((driver) => attempt(() => checkOn(driver)) !== null);
  if (able.length === 0) checkOn(DRIVERS[0]!);
  const size = `${counted(replicas, 'replica')}, ${counted(faults.length, 'fault')}`;
  return `${size}; runs on ${listed(able.map(({ name }) => name))}`;
}
