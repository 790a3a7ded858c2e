import { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { addReplayCommand } from '../../../src/cli/commands/replay.js';
import { addRunCommand } from '../../../src/cli/commands/run.js';
import { addSweepCommand } from '../../../src/cli/commands/sweep.js';
import { takeVariables } from '../../../src/cli/variables.js';
import { addVerifyCommand } from '../../../src/cli/commands/verify.js';

const ALL = {
  LOCKSTEP_SEED: '7',
  LOCKSTEP_SEEDS: '20',
  LOCKSTEP_CORES: '2',
  LOCKSTEP_ON: 'sim',
  LOCKSTEP_TIME_LIMIT: '5s',
  LOCKSTEP_CHECK_DETERMINISM: '1',
  LOCKSTEP_REQUIRE_NATS: '1',
  LOCKSTEP_NATS_SERVER: 'nats-server',
};

/** The flags of a command line, nothing of which is played. */
function flagsOf(
  [name, ...words]: readonly string[],
  environment: Readonly<Record<string, string>>,
): Record<string, unknown> {
  const program = new Command();
  for (const add of [addRunCommand, addSweepCommand, addReplayCommand, addVerifyCommand]) {
    add(program);
  }
  const command = program.commands.find((each) => each.name() === name)!;
  command.parseOptions([...words]);
  takeVariables(command, environment);
  return command.opts();
}

describe('cli: variables of the environment', () => {
  it('a command reads the variables of its flags and ignores the rest', () => {
    expect(flagsOf(['run'], ALL)).toEqual({
      on: 'sim',
      seed: '7',
      timeLimit: '5s',
    });
    expect(flagsOf(['sweep'], ALL)).toEqual({
      seed: '7',
      seeds: '20',
      cores: '2',
      timeLimit: '5s',
      checkDeterminism: true,
    });
    expect(flagsOf(['replay'], ALL)).toEqual({ lines: '40' });
  });

  it("verify's --seed is a user's key, as of natscli, and takes none", () => {
    expect(flagsOf(['verify'], ALL)).toEqual(flagsOf(['verify'], {}));
  });

  it('a typed flag wins, also with its default', () => {
    const typed = ['run', '--seed', '1', '--on', 'threads', '--time-limit', '1m'];
    expect(flagsOf(typed, ALL)).toEqual({ on: 'threads', seed: '1', timeLimit: '1m' });
  });

  it('an empty one is not set, and a switch may be off', () => {
    expect(flagsOf(['run'], { LOCKSTEP_SEED: '', LOCKSTEP_ON: '' })).toEqual({ on: 'threads' });
    const off = flagsOf(['sweep'], { LOCKSTEP_CHECK_DETERMINISM: '0' });
    expect(off).toEqual({ seed: '1', checkDeterminism: false });
  });

  it.each([
    ['run', 'LOCKSTEP_SEED', 'abc', '"abc" is not a whole number from 0'],
    ['run', 'LOCKSTEP_ON', 'sims', '"sims" is not one of threads, sim, nats; did you mean sim?'],
    ['run', 'LOCKSTEP_TIME_LIMIT', '5', '"5" is not a duration'],
    ['sweep', 'LOCKSTEP_SEEDS', '0', '"0" is not a whole number from 1'],
    ['sweep', 'LOCKSTEP_CORES', '300', '"300" is not a whole number from 1 to 256'],
    ['sweep', 'LOCKSTEP_CHECK_DETERMINISM', 'yes', '"yes" is not one of 1, true, 0, false'],
    ['replay', 'LOCKSTEP_SEDS', '5', 'no variable of lockstep; did you mean LOCKSTEP_SEEDS?'],
  ])('%s: %s=%s is refused by its name', (command, name, text, message) => {
    expect(() => flagsOf([command], { [name]: text })).toThrow(`${name}: ${message}`);
  });

  it('variables that Kubernetes sets for a service called lockstep are ignored', () => {
    const set = {
      LOCKSTEP_SERVICE_HOST: '10.0.0.1',
      LOCKSTEP_SERVICE_PORT: '80',
      LOCKSTEP_PORT: 'tcp://10.0.0.1:80',
      LOCKSTEP_PORT_80_TCP_ADDR: '10.0.0.1',
      LOCKSTEP_NATS_SERVICE_PORT_CLIENT: '4222',
      LOCKSTEP_NATS_PORT_4222_TCP: 'tcp://x',
    };
    expect(flagsOf(['run'], set)).toEqual({ on: 'threads' });
  });

  it('a variable without a flag in this command is not read', () => {
    expect(flagsOf(['run'], { LOCKSTEP_SEEDS: 'many' })).toEqual({ on: 'threads' });
  });
});
