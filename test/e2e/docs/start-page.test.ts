/** docs/start.md shows what really happens; exit codes are the same in docs, help and fact. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import {
  VERDICT_CODES,
  VERIFY_CODES,
  WORKER_CODES,
  type ExitCode,
} from '../../../src/cli/exit-codes.js';
import { newProgram } from '../../../src/cli/program.js';
import { exitOf, type VerifyReport } from '../../../src/verify/result.js';
import { shapeOf } from '../../support/docs/blocks.js';
import { lockstep, lockstepHere, PROGRAM } from '../../support/cli.js';

const PAGE = readFileSync('docs/start.md', 'utf8');

/** Rows of tables, as `name code`. */
function codesIn(page: string, names: ReadonlySet<string>): string[] {
  return page.split('\n').flatMap((line) => {
    const [, name = '', code = ''] = line.split('|').map((cell) => cell.trim());
    return names.has(name) && /^\d/.test(code) ? [`${name} ${Number.parseInt(code)}`] : [];
  });
}

function namesOf(codes: readonly ExitCode[]): Set<string> {
  return new Set(codes.map(({ name }) => name));
}

function commandsOf(command: Command): Command[] {
  const shown = command.createHelp().visibleCommands(command);
  return shown
    .filter((each) => each.name() !== 'help')
    .flatMap((each) => (each.commands.length > 0 ? commandsOf(each) : [each]));
}

describe('docs/start.md', () => {
  it('the scenario fails as the page shows it', async () => {
    const scenario = /```yaml\n(.*?)```/s.exec(PAGE)![1]!;
    const shown = /\$ npx lockstep run strict\.yaml --on sim\n(.*?)```/s.exec(PAGE)![1]!;
    const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
    try {
      const file = join(dir, 'strict.yaml');
      writeFileSync(file, scenario);
      const { code, stdout } = await lockstep(['run', file, '--on', 'sim']);
      expect(code).toBe(3);
      const asShown = stdout.replace(PROGRAM, 'npx lockstep').replace(file, 'strict.yaml');
      expect(shapeOf(asShown)).toEqual(shapeOf(shown));
    } finally {
      rmSync(dir, { recursive: true });
    }
  });
});

describe('exit codes', () => {
  it.each([
    ['docs/verdicts.md', VERDICT_CODES.filter(({ name }) => name !== 'usage')],
    ['docs/verify.md', VERIFY_CODES.filter(({ code }) => code < 64)],
  ])('%s lists the codes of the command', (page, codes) => {
    const found = codesIn(readFileSync(page, 'utf8'), namesOf(codes));
    expect(found.sort()).toEqual(codes.map(({ name, code }) => `${name} ${code}`).sort());
  });

  it('a flag names the variable that stands for it', () => {
    const run = newProgram().commands.find((command) => command.name() === 'run')!;
    expect(run.helpInformation().replace(/\s+/g, ' ')).toMatch(/--seed <n> [^-]*\(LOCKSTEP_SEED\)/);
  });

  it('verify exits with the codes of its table', () => {
    for (const { name, code } of VERIFY_CODES.filter((each) => each.code < 64)) {
      expect(exitOf({ result: name as VerifyReport['result'] }, false)).toBe(code);
    }
  });

  it('verify --help also lists the Nagios codes', () => {
    let text = '';
    const verify = newProgram().commands.find((command) => command.name() === 'verify')!;
    verify.configureOutput({ writeOut: (part) => (text += part) }).outputHelp();
    expect(text).toMatch(/\n {2}With --format nagios: 0 OK, .+ 3 UNKNOWN\.\n$/);
  });

  it('worker: a server that does not answer ends it with a code of its table', async () => {
    const server = createServer((socket) => socket.destroy());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const ended = await lockstepHere([
      'worker',
      '--no-context',
      '--via',
      `nats://127.0.0.1:${port}`,
    ]);
    server.close();
    expect(ended.stderr).toContain('cannot be reached');
    expect(ended.code).toBe(WORKER_CODES.find(({ name }) => name === 'inconclusive')?.code);
  });

  it.each(commandsOf(newProgram()).map((command) => [command.name(), command] as const))(
    '%s --help has examples and exit codes',
    (_, command) => {
      let text = '';
      command.configureOutput({ writeOut: (part) => (text += part) }).outputHelp();
      expect(text).toMatch(/\nExamples:\n {2}# .+\n {2}\S+ .+\n/);
      expect(text).toMatch(/\nExit codes:\n {2}0 +\S.*\n(?: {2}.*\n)* {2}64 +usage: /);
    },
  );

  it.each<[name: string, fields: string]>([
    ['held', 'expect: { state: { first: 1, last: 51, messages: 51, deleted: 0 } }'],
    ['violated', 'expect: { state: { first: 1, last: 50, messages: 50, deleted: 0 } }'],
    ['inconclusive', 'timeLimit: 10ms'],
    ['stalled', 'faults: [{ freeze: leader, at: 100ms }]\nexpect: { stallAtMost: 50ms }'],
    [
      'uncovered',
      'faults: [{ kill: leader, when: { applied: 40 }, within: 10ms }]\nexpect: { covered: [kill] }',
    ],
    ['usage', 'replicas: 2'],
  ])('a run that is %s ends with its code', async (name, fields) => {
    const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
    try {
      const file = join(dir, 'a.yaml');
      const origin = 'origin: { synthetic: { messages: 50, rate: 100 } }';
      writeFileSync(file, `version: 1\nname: a\n${origin}\n${fields}\n`);
      const { code, stdout } = await lockstep(['run', file, '--on', 'sim', '--quiet']);
      expect(code).toBe(VERDICT_CODES.find((each) => each.name === name)?.code);
      if (name !== 'usage') expect(stdout).toMatch(new RegExp(`^${name}: `));
    } finally {
      rmSync(dir, { recursive: true });
    }
  });
});
