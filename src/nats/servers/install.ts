/**
 * Puts a nats-server into the cache. It is prepared in a folder of its own and then renamed, so a
 * failed or concurrent installation never leaves half a server where tests look for one.
 */
import { execFile, type ExecFileException } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { LockstepError } from '../../base/errors.js';
import { makeDirectory } from '../../io/directory.js';
import { cannotWrite } from '../../io/output-file.js';
import { BINARY, CURRENT } from './cache.js';
import { downloadVerified, releaseName } from './release.js';
import { versionOf } from './server.js';

export interface Installation {
  readonly cache: string;
  /** Without the `v` of its tag. */
  readonly version: string;
  /** Where the releases are, or `go` for a build from source. */
  readonly source: URL | 'go';
  readonly signal: AbortSignal;
  /** Called before the download or the build, which a cached version does not need. */
  readonly onCacheMiss: () => void;
}

const GO_MODULE = 'github.com/nats-io/nats-server/v2';
const TOOL_WITHIN_MS = 1_200_000;

/** Makes the version the current one, and returns its binary. Errors: usage; harness. */
export async function installServer(installation: Installation): Promise<string> {
  const { cache, version, signal, onCacheMiss } = installation;
  const binary = join(cache, version, BINARY);
  let staging: string | null = null;
  try {
    makeDirectory(cache);
    staging = mkdtempSync(join(cache, '.staging-'));
    if ((await versionOf(binary, signal).catch(() => null)) !== version) {
      onCacheMiss();
      await prepare(staging, installation);
      makeDirectory(dirname(binary));
      renameSync(join(staging, BINARY), binary);
    }
    symlinkSync(version, join(staging, CURRENT));
    renameSync(join(staging, CURRENT), join(cache, CURRENT));
    return binary;
  } catch (error) {
    throw cannotWrite(null, cache, error);
  } finally {
    if (staging !== null) rmSync(staging, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Leaves a binary in the folder that runs here and reports the right version. */
async function prepare(dir: string, { version, source, signal }: Installation): Promise<void> {
  if (source === 'go') {
    const env = { ...process.env, GOBIN: dir, GOTMPDIR: dir };
    await runTool('go', ['install', `${GO_MODULE}@v${version}`], { env, signal });
  } else {
    const name = releaseName(version, process.platform, process.arch);
    const archive = `${name}.tar.gz`;
    writeFileSync(join(dir, archive), await downloadVerified(source, version, archive, signal));
    const words = ['-xzf', archive, '--no-same-owner', '--strip-components=1', `${name}/${BINARY}`];
    await runTool('tar', words, { cwd: dir, signal });
  }
  const reported = await versionOf(join(dir, BINARY), signal);
  if (reported === version) return;
  const text = `nats-server ${version} was not installed: the binary reports version ${reported}`;
  throw new LockstepError('harness', text);
}

async function runTool(
  tool: string,
  words: readonly string[],
  options: { cwd?: string; env?: NodeJS.ProcessEnv; signal: AbortSignal },
): Promise<void> {
  try {
    await promisify(execFile)(tool, words, { ...options, timeout: TOOL_WITHIN_MS });
  } catch (error) {
    const { code, killed, stderr = '' } = error as ExecFileException;
    if (code === 'ENOENT') {
      throw new LockstepError('usage', `${tool} is not on the PATH; install it first`);
    }
    const output = stderr
      .replace(/^go: downloading .*/gm, '')
      .replace(/\s+/g, ' ')
      .trim();
    const outcome = killed === true ? 'took too long' : 'failed';
    throw new LockstepError('harness', `${tool} ${outcome}: ${output || String(code)}`);
  }
}
