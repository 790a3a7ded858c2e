/** examples/farm: the program takes the commands of the manifests, and systemd takes the unit. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { farmFlags } from '../../../src/cli/sweep/farm.js';
import { newProgram } from '../../../src/cli/program.js';
import { sweepRequest, type SweepFlags } from '../../../src/cli/sweep/request.js';
import { refuseBesideVia } from '../../../src/cli/sweep/via-flags.js';
import { FOCUSES } from '../../../src/drivers/sim/swarm/focus.js';

const DIR = 'examples/farm';
const UNIT = `${DIR}/lockstep-farm.service`;

function manifest(name: string): unknown {
  return parse(readFileSync(`${DIR}/${name}`, 'utf8'));
}

/** Checks a command like the program, and starts nothing. */
async function checked([program, name, ...words]: readonly string[]): Promise<SweepFlags> {
  expect(program).toBe('lockstep');
  const command = newProgram().commands.find((each) => each.name() === name)!;
  command.action(() => undefined);
  await command.parseAsync(words, { from: 'user' });
  const flags = command.opts<SweepFlags>();
  if (name === 'sweep') {
    refuseBesideVia(flags, command);
    sweepRequest(undefined, farmFlags(flags, command));
  }
  return flags;
}

it('kubernetes: each worker takes its seeds from the server, with the credentials it mounts', async () => {
  const { kind, spec } = manifest('kubernetes-job.yaml') as KubernetesJob;
  const { containers, volumes } = spec.template.spec;
  const [{ command, env, volumeMounts }] = containers;
  expect(kind).toBe('Job');
  expect(await checked(command)).toMatchObject({ via: 'nats://nats:4222', idle: '5m' });
  expect(env[0]!.value).toContain(`${volumeMounts[0]!.mountPath}/`);
  expect(volumeMounts.map(({ name }) => name)).toEqual(volumes.map(({ name }) => name));
});

it('github: each focus is a machine, and its kept replays are there the next night', async () => {
  const { jobs } = manifest('github-nightly.yml') as GithubWorkflow;
  const { steps, strategy } = jobs.farm;
  expect(strategy.matrix.focus).toEqual(FOCUSES);
  const { run } = steps.find((step) => step.run?.startsWith('npx lockstep') === true)!;
  for (const focus of FOCUSES) {
    const words = run!.replace('${{ matrix.focus }}', focus).split(' ').slice(1);
    const { keep } = await checked(words);
    const cached = steps.filter(({ uses }) => uses?.startsWith('actions/cache') === true);
    expect(cached.map((step) => step.with!['path'])).toEqual([keep, keep]);
  }
});

it('systemd: the unit is valid, plays seeds and keeps failures', async () => {
  const unit = readFileSync(UNIT, 'utf8');
  const [, words] = /^ExecStart=\/usr\/bin\/env (.+)$/m.exec(unit)!;
  expect(await checked(words!.split(' '))).toMatchObject({ for: '8h', keep: 'farm' });
  const { error, status, stderr } = spawnSync('systemd-analyze', ['verify', UNIT]);
  if (error === undefined)
    expect({ status, stderr: stderr.toString() }).toEqual({ status: 0, stderr: '' });
});

interface KubernetesJob {
  readonly kind: string;
  readonly spec: { readonly template: { readonly spec: PodSpec } };
}

interface GithubWorkflow {
  readonly jobs: { readonly farm: GithubJob };
}

interface PodSpec {
  readonly containers: readonly [
    {
      readonly command: readonly string[];
      readonly env: readonly { readonly value: string }[];
      readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
    },
  ];
  readonly volumes: readonly { readonly name: string }[];
}

interface GithubJob {
  readonly strategy: { readonly matrix: { readonly focus: readonly string[] } };
  readonly steps: readonly {
    readonly run?: string;
    readonly uses?: string;
    readonly with?: Readonly<Record<string, string>>;
  }[];
}
