/** `lockstep check`: validates scenarios and replay files, and starts nothing. */
import { attempt, EXIT_USAGE, toErrorData } from '../base/errors.js';
import { objectOf } from '../base/json.js';
import { inOneLine } from '../base/one-line.js';
import { counted, listed, printed } from '../base/text.js';
import { driverOf, selectDrivers } from '../drivers/drivers.js';
import { natsDriverWith } from '../drivers/nats/driver.js';
import { readInput } from '../io/input-file.js';
import { readText, shownPath, type ScenarioSource } from '../io/source.js';
import { authenticatorsOf, tlsOf } from '../nats/connect/credentials.js';
import { resolveSettings } from '../nats/connect/settings.js';
import { BINARY } from '../nats/servers/cache.js';
import { planStreams } from '../qualify/plan.js';
import type { Driver } from '../run/driver.js';
import { countImpossible, planForDrivers } from '../run/supported-faults.js';
import { moduleFile } from '../scenario/origins/module-origin.js';
import { hasStreams, scenarioSource } from '../scenario/parse.js';
import type { OriginPlan, Plan } from '../scenario/types.js';
import { scenarioFile } from './packaged.js';
import { readReplay } from './sweep/replay.js';
import { warn } from './warn.js';

/** A file is valid or not, whichever servers this machine has. No binary is looked up or started. */
const DRIVERS: readonly Driver[] = [
  driverOf('check', 'threads'),
  driverOf('check', 'sim'),
  natsDriverWith({ binary: BINARY, upgradeTo: BINARY }),
];

const WITH_UPGRADE = ' with --upgrade-to';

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
  const planWith = (canUpgrade: boolean) =>
    planStreams(source, { readFile: readInput, canUpgrade });
  const { streams, faults } = planWith(true);
  const needs = attempt(() => planWith(false)) === null ? WITH_UPGRADE : '';
  const size = `${counted(streams.length, 'stream')}, ${counted(faults.length, 'fault')}`;
  return `${size}; runs on nats${needs}`;
}

/** Errors: usage. If no driver can run the scenario, the error is that of the default driver. */
function describeMirror({ raw, where }: ScenarioSource): string {
  const plan = planForDrivers(raw, where, readInput);
  checkFiles(plan.origin);
  const checkOn = (driver: Driver): Driver => {
    const players = selectDrivers([driver], 'use --on');
    const planned = planForDrivers(raw, where, readInput, { players });
    driver.check?.(planned);
    return driver;
  };
  const able = DRIVERS.filter((driver) => attempt(() => checkOn(driver)) !== null);
  if (able.length === 0) checkOn(DRIVERS[0]!);
  const size = `${counted(plan.replicas, 'replica')}, ${counted(plan.faults.length, 'fault')}`;
  return `${size}; runs on ${listed(able.map((driver) => driverText(plan, driver)))}`;
}

/** The driver's name, with what a run needs or leaves out there. */
function driverText(plan: Plan, driver: Driver): string {
  const upgrades = plan.faults.some(({ action }) => action.kind === 'upgrade');
  const name = driver.name === 'nats' && upgrades ? `nats${WITH_UPGRADE}` : driver.name;
  const impossible = countImpossible(plan, driver);
  return impossible === 0 ? name : `${name} (${counted(impossible, 'fault')} cannot happen there)`;
}

/** Requires the files that a run opens at its start. A module is not executed. Errors: usage. */
function checkFiles(origin: OriginPlan): void {
  if (origin.kind === 'module') moduleFile(origin.path);
  if (origin.kind !== 'nats') return;
  const settings = resolveSettings(origin.connection, process.env);
  authenticatorsOf(settings);
  tlsOf(settings);
}
