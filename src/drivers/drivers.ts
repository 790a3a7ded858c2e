/** The drivers that a caller can name. */
import type { Environment } from '../io/environment.js';
import type { ReadFile, ScenarioSource } from '../io/source.js';
import { lacksServer } from '../nats/servers/binary.js';
import type { Driver } from '../run/driver.js';
import { type DriverSelection, planForDrivers } from '../run/supported-faults.js';
import { refuseLive } from '../scenario/origins/origins.js';
import type { Plan } from '../scenario/types.js';
import { driverNameOf, type TestDriver } from './driver-names.js';
import { natsDriver } from './nats/driver.js';
import { simDriver } from './sim/driver.js';
import { threadsDriver } from './threads/driver.js';

const DRIVERS: Readonly<Record<TestDriver, Driver>> = {
  threads: threadsDriver,
  sim: simDriver,
  nats: natsDriver,
};

/** Drivers that need nothing but this machine. They are the default. */
export const DRIVERS_EVERYWHERE: readonly TestDriver[] = ['threads', 'sim'];

/** Why a driver cannot run here; null: it can. */
export function lacking(name: TestDriver, environment: Environment): string | null {
  return name === 'nats' ? lacksServer(environment) : null;
}

/** @param choose  how the user selects another driver, such as `use --on` */
export function selectDrivers(drivers: readonly Driver[], choose: string): DriverSelection {
  return { drivers, known: Object.values(DRIVERS), choose };
}

/** Errors: usage. */
export function driverOf(where: string, name: string): Driver {
  return DRIVERS[driverNameOf(where, name)];
}

/** Plans a scenario that only the simulator runs. Errors: usage. */
export function planOnSim(
  { raw, where }: ScenarioSource,
  readFile: ReadFile,
  choose = 'use lockstep run --on',
): Plan {
  const plan = planForDrivers(raw, where, readFile, {
    players: selectDrivers([simDriver], choose),
  });
  refuseLive('sim', plan);
  simDriver.check?.(plan);
  return plan;
}
