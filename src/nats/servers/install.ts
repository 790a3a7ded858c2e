/**
 * Puts a nats-server into the cache. It is prepared in a folder of its own and then renamed, so a
 * failed or concurrent installation never leaves half a server where tests look for one.
 */
import { execFile, type ExecFileException } from 'node:child_process';
import { existsSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { LockstepError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { makeDirectory } from '../../io/directory.js';
import { cannotWrite } from '../../io/output-file.js';
import { versionOf } from './binary.js';
import { BINARY, CHOSEN, CURRENT, currentVersion, DEFAULT_VERSION, versionIn } from './cache.js';
import { downloadVerified, latestRelease, releaseName } from './release.js';

export interface Installation {
  readonly cache: string;
  /** Without the `v` of its tag. */
  readonly version: string;
  /** Where the releases are, or `go` for a build from source. */
  readonly source: URL | 'go';
  /** Whether the user asked for this version as the default. */
  readonly asDefault: boolean;
  readonly signal: AbortSignal;
  /** Called before the download or the build, which a cached version does not need. */
  readonly onCacheMiss: () => void;
}

const GO_MODULE = 'github.com/nats-io/nats-server/v2';
const TOOL_WITHIN_MS = 1_200_000;

/** Returns the binary. Errors: usage; harness. */
export async function installServer(installation: Installation): Promise<string> {
  const { cache, version, asDefault, signal, onCacheMiss } = installation;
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
    if (asDefault) writeFileSync(join(cache, version, CHOSEN), '');
    if (asDefault || replacesDefault(cache, version)) {
      symlinkSync(version, join(staging, CURRENT));
      renameSync(join(staging, CURRENT), join(cache, CURRENT));
    }
    return binary;
  } catch (error) {
    throw cannotWrite(null, cache, error);
  } finally {
    if (staging !== null) rmSync(staging, { recursive: true, force: true, maxRetries: 3 });
  }
}

/**
 * The default is the version that the user chose. Until then it is the one that lockstep is tested
 * with, or else the first that was installed. So a version for a comparison replaces no other,
 * and a CI job that installs a single version runs its tests on it.
 */
function replacesDefault(cache: string, version: string): boolean {
  if (currentVersion(cache) === null) return true;
  return version === DEFAULT_VERSION && !existsSync(join(cache, CURRENT, CHOSEN));
}

/** Asks the source for its newest release. Errors: usage; harness. */
export async function latestVersion(source: URL | 'go', signal: AbortSignal): Promise<string> {
  if (source !== 'go') return await latestRelease(source, signal);
  const words = ['list', '-m', '-f', '{{.Version}}', `${GO_MODULE}@latest`];
  // Inside a user's module, Go would follow that module's settings, such as its vendor folder.
  const tag = (await runTool('go', words, { cwd: '/', signal })).trim();
  const version = versionIn(tag);
  if (version !== undefined) return version;
  throw new LockstepError('harness', `go list printed ${plain(tag)}, which is not a version`);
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

/** Returns the tool's output. */
async function runTool(
  tool: string,
  words: readonly string[],
  options: { cwd?: string; env?: NodeJS.ProcessEnv; signal: AbortSignal },
): Promise<string> {
  try {
    return (await promisify(execFile)(tool, words, { ...options, timeout: TOOL_WITHIN_MS })).stdout;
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
