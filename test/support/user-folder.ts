/** A folder of a user with the examples in it, and vitest run there as its user would. */
import { execFile } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** vitest loads an installed package as it is, but would transform a linked one. */
const CONFIG = String.raw`{ test: { server: { deps: { external: [/\/dist\/src\//] } } } }`;

interface Report {
  readonly success: boolean;
  readonly testResults: readonly {
    readonly message: string;
    readonly assertionResults: readonly {
      readonly title: string;
      readonly status: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

export class UserFolder implements Disposable {
  readonly path: string;

  constructor() {
    this.path = mkdtempSync(join('dist', 'example-'));
    const packages = join(this.path, 'node_modules');
    mkdirSync(packages);
    symlinkSync(resolve('.'), join(packages, 'lockstep'));
    // Packages that a user of the examples has installed beside it.
    for (const name of ['vitest', 'fast-check', 'nats', 'libsql']) {
      symlinkSync(resolve('node_modules', name), join(packages, name));
    }
    for (const name of readdirSync('examples').filter((each) => /\.[jt]s$/.test(each))) {
      copyFileSync(join('examples', name), join(this.path, name));
    }
    // Else the configuration of this tree would be found.
    writeFileSync(join(this.path, 'vitest.config.js'), `export default ${CONFIG};`);
    writeFileSync(join(this.path, 'package.json'), '{ "type": "module" }');
  }

  /** Runs test files of the folder. */
  async play(
    environment: Readonly<Record<string, string>>,
    names: readonly string[],
  ): Promise<Report> {
    const vitest = resolve('node_modules/vitest/vitest.mjs');
    const { VITEST: _, VITEST_MODE: __, ...outer } = process.env;
    const words = [vitest, 'run', ...names, '--root', this.path, '--reporter=json'];
    const call = run(process.execPath, words, { env: { ...outer, ...environment } });
    const { stdout } = await call.catch((error: unknown) => error as { stdout: string });
    return JSON.parse(stdout) as Report;
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true });
  }
}

/** What failing tests say. */
export function failuresOf({ testResults }: Report): string[] {
  return testResults.flatMap(({ assertionResults }) =>
    assertionResults.flatMap(({ failureMessages }) => failureMessages),
  );
}
