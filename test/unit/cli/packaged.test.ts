import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MAIN_JOB, packagedFile, packagedNames, scenarioFile } from '../../../src/cli/packaged.js';
import { programWords } from '../../../src/io/program.js';

/** An empty folder, which is the current one. */
let dir = '';
const before = process.cwd();
const main = resolve('dist/src/cli/main.js');
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
  process.chdir(dir);
});
afterEach(() => {
  process.chdir(before);
  rmSync(dir, { recursive: true });
});

describe('cli: scenarios that come with lockstep', () => {
  it('are found by name from any folder, the main job first', () => {
    expect(packagedNames()[0]).toBe(MAIN_JOB);
    expect(packagedNames()).toContain('tail-gap');
    expect(scenarioFile('tail-gap')).toEqual({ path: packagedFile('tail-gap'), note: null });
  });

  it('a file of the same name is played, and a note says so', () => {
    writeFileSync('main-job', '');
    expect(scenarioFile('main-job')).toEqual({
      path: 'main-job',
      note:
        'running your file ./main-job; ' +
        'lockstep scenarios main-job prints the one that comes with lockstep',
    });
  });

  it.each(['yaml', 'yml', 'json'])('beside a file NAME.%s a note says which is played', (end) => {
    writeFileSync(`main-job.${end}`, '');
    expect(scenarioFile('main-job')).toEqual({
      path: packagedFile('main-job'),
      note: `running the scenario main-job that comes with lockstep; your file is ./main-job.${end}`,
    });
    expect(scenarioFile(`main-job.${end}`)).toEqual({ path: `main-job.${end}`, note: null });
  });

  it('a folder of that name is not a scenario', () => {
    mkdirSync('main-job');
    expect(scenarioFile('main-job')).toEqual({ path: packagedFile('main-job'), note: null });
  });
});

describe('cli: how the program is started again', () => {
  const started = (script: string, env: Readonly<Record<string, string>> = {}): string =>
    programWords({ script, cwd: process.cwd(), env }).join(' ');

  it('by npx, also with the package that npx was given', () => {
    const bin = '/home/.npm/_npx/1/node_modules/.bin/lockstep';
    expect(started(bin, { npm_command: 'exec' })).toBe('npx lockstep');
    const env = { npm_command: 'exec', npm_config_package: './lockstep-0.1.0.tgz' };
    expect(started(bin, env)).toBe('npx --yes --package=./lockstep-0.1.0.tgz lockstep');
  });

  it('installed in a folder above: npx finds it, however it was started', () => {
    mkdirSync('node_modules/.bin', { recursive: true });
    mkdirSync('a/b', { recursive: true });
    writeFileSync('node_modules/.bin/lockstep', '');
    symlinkSync(resolve(before), 'node_modules/lockstep');
    process.chdir('a/b');
    expect(started(join(dir, 'node_modules/.bin/lockstep'))).toBe('npx lockstep');
    expect(started(main, { npm_config_user_agent: 'pnpm/10.0.0 npm/?' })).toBe(
      'pnpm exec lockstep',
    );
    expect(started(main)).toBe('npx lockstep');
  });

  it('another lockstep that npx would find is not meant', () => {
    mkdirSync('node_modules/.bin', { recursive: true });
    mkdirSync('node_modules/lockstep');
    writeFileSync('node_modules/.bin/lockstep', '');
    expect(started(main)).toBe(`node ${main}`);
  });

  it('on the PATH by its name, else by its path', () => {
    mkdirSync('bin');
    symlinkSync(main, 'bin/lockstep');
    const script = join(dir, 'bin', 'lockstep');
    expect(started(script, { PATH: `/none:${join(dir, 'bin')}` })).toBe('lockstep');
    expect(started(script, { PATH: '/none' })).toBe(script);
  });

  it('in the checkout: the built file from there', () => {
    expect(started(main)).toBe(`node ${main}`);
    process.chdir(before);
    expect(started(main)).toBe('node dist/src/cli/main.js');
  });
});
