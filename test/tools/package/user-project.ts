/** A user's project in a temporary folder, and the commands that run in it. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

export interface Outcome {
  readonly isOk: boolean;
  /** Null: it did not start, or a signal ended it. */
  readonly code: number | null;
  /** Standard output. After a failure, standard error and the exit code follow. */
  readonly output: string;
}

/** It only ends a command that hangs. In CI, an installation from git has a sixth of a core. */
const COMMAND_LIMIT_MS = 1_200_000;

/** Limits the search of a test file to one fault. That shows that it works where it is installed. */
export function shortenSearch(file: string): void {
  const text = readFileSync(file, 'utf8');
  const short = text.replace(
    /^(test\.faults\('.*?', )(\{.*?\}, )?/m,
    "$1{ only: ['killBeforeAck'] }, ",
  );
  if (short === text) throw new Error(`${file} has no search`);
  writeFileSync(file, short);
}

export class UserProject {
  /** Holds the project, and beside it the tarball or clone to install. */
  readonly #root = mkdtempSync(join(tmpdir(), 'lockstep-user-'));
  readonly dir = join(this.#root, 'project');

  constructor() {
    mkdirSync(this.dir);
    writeFileSync(join(this.dir, 'package.json'), '{ "private": true, "type": "module" }\n');
  }

  /**
   * Packs lockstep and returns the tarball's path. `npm pack` removes and rebuilds dist, which holds
   * this program. That is safe because all its imports are static and this call blocks.
   */
  pack(): string {
    const output = this.run(['npm', 'pack', '--silent', '--pack-destination', this.#root], '.');
    return join(this.#root, output.trim().split('\n').at(-1)!);
  }

  /** Returns the URL of a fresh clone of lockstep, which npm has to build. */
  clone(): string {
    const to = join(this.#root, 'clone');
    this.run(['git', 'clone', '--quiet', '--no-local', '--depth=1', `file://${process.cwd()}`, to]);
    return `git+file://${to}`;
  }

  install(packages: readonly string[]): void {
    this.run(['npm', 'install', '--save-dev', '--no-audit', '--no-fund', ...packages]);
  }

  checkTypes(words: readonly string[]): void {
    const tsc = resolve('node_modules/typescript/bin/tsc');
    this.run([process.execPath, tsc, '--noEmit', '--strict', '--target', 'es2022', ...words]);
  }

  /** Returns the command's output, or throws it if the command fails. */
  run(command: readonly string[], cwd = this.dir): string {
    const { isOk, output } = this.attempt(command, cwd);
    if (!isOk) throw new Error(`${command.join(' ')} failed:\n${output}`);
    return output;
  }

  /** Runs a line in a shell and returns its output. Throws it unless the exit code is the given one. */
  paste(line: string, cwd: string, expected = 0): string {
    const began = performance.now();
    const { code, output } = this.attempt(['sh', '-c', line], cwd);
    console.log(`${((performance.now() - began) / 1_000).toFixed(0).padStart(4)} s  ${line}`);
    if (code !== expected) throw new Error(`${line} did not exit with ${expected}:\n${output}`);
    return output;
  }

  attempt([program, ...words]: readonly string[], cwd = this.dir): Outcome {
    // An outer npx or vitest sets these, and an inner one would obey them.
    const { npm_config_package: _, VITEST: __, ...outer } = process.env;
    const { status, signal, stdout, stderr, error } = spawnSync(program!, words, {
      cwd,
      env: { ...outer, NO_COLOR: '1', CI: 'true' },
      encoding: 'utf8',
      timeout: COMMAND_LIMIT_MS,
      maxBuffer: 64 << 20,
    });
    if (status === 0) return { isOk: true, code: status, output: stdout };
    const end = error?.message ?? signal ?? `exit ${String(status)}`;
    return { isOk: false, code: status, output: [stdout, stderr, end].join('') };
  }

  [Symbol.dispose](): void {
    rmSync(this.#root, { recursive: true, force: true });
  }
}
