/** Downloads a release archive of nats-server. The names follow upstream's `.goreleaser.yml`. */
import { createHash } from 'node:crypto';
import { unescape } from 'node:querystring';
import { LockstepError, toErrorData } from '../../base/errors.js';
import { versionIn } from './cache.js';

export const OFFICIAL_RELEASES = 'https://github.com/nats-io/nats-server/releases/download';

/** Node's names of processors, where upstream has others. ARMv7 also runs the build for ARMv6. */
const ARCHITECTURES: Readonly<Record<string, string>> = {
  x64: 'amd64',
  ia32: '386',
  arm: 'arm6',
  ppc64: 'ppc64le',
};
const DOWNLOAD_WITHIN_MS = 600_000;
const DOWNLOAD_MAX_MIB = 128;

/** The name of an archive without its extension, and of the one folder in it. */
export function releaseName(version: string, platform: string, arch: string): string {
  return `nats-server-v${version}-${platform}-${ARCHITECTURES[arch] ?? arch}`;
}

/**
 * Returns a file of a release, if it has the published checksum.
 * Errors: usage, if there is no such release or file; harness.
 */
export async function downloadVerified(
  releases: URL,
  version: string,
  name: string,
  signal: AbortSignal,
): Promise<Buffer> {
  const sums = await download(releases, `v${version}/SHA256SUMS`, signal);
  const lines = [...sums.toString().matchAll(/^([0-9a-f]{64}) [ *](\S+)$/gim)];
  const published = lines.find((line) => line[2] === name)?.[1]?.toLowerCase();
  if (published === undefined) {
    throw new LockstepError('usage', `SHA256SUMS does not list ${name}; build it with --go`);
  }
  const bytes = await download(releases, `v${version}/${name}`, signal);
  const actual = createHash('sha256').update(bytes).digest('hex');
  if (actual === published) return bytes;
  const text = `${name} was not installed: its SHA-256 is ${actual} instead of ${published}`;
  throw new LockstepError('harness', text);
}

/** Reads the newest version from the names in its SHA256SUMS. Errors: usage; harness. */
export async function latestRelease(releases: URL, signal: AbortSignal): Promise<string> {
  // GitHub has `releases/latest/download` beside `releases/download`. Other sites have a folder.
  const site = new URL(releases);
  const folder = `${site.pathname.replace(/\/$/, '')}/latest`;
  site.pathname = folder.replace(/\/releases\/download\/latest$/, '/releases/latest/download');
  const sums = (await download(site, 'SHA256SUMS', signal)).toString();
  const version = versionIn(/nats-server-(v\S+?)-linux-/.exec(sums)?.[1] ?? '');
  if (version !== undefined) return version;
  throw new LockstepError('usage', 'the latest SHA256SUMS lists no nats-server; name a version');
}

async function download(releases: URL, path: string, signal: AbortSignal): Promise<Buffer> {
  // Errors show this address, so it has neither the credentials nor the query.
  const address = `${releases.origin}${releases.pathname.replace(/\/$/, '')}/${path}`;
  const deadline = AbortSignal.timeout(DOWNLOAD_WITHIN_MS);
  try {
    const response = await fetch(address + releases.search, {
      headers: loginHeaders(releases),
      signal: AbortSignal.any([signal, deadline]),
    });
    if (response.ok && response.body !== null) return await readBounded(response.body);
    await response.body?.cancel();
    if (response.status !== 404) throw new Error(`HTTP status ${response.status}`);
  } catch (error) {
    const cause = deadline.aborted ? 'it took too long' : causeOf(error as Error);
    const text = `${address} cannot be downloaded (${cause}); try --download-url or --go`;
    throw new LockstepError('harness', text);
  }
  throw new LockstepError('usage', `${address} does not exist; name a version that was released`);
}

/** The message of fetch itself says only that it failed. */
function causeOf(error: Error): string {
  const cause = (error.cause ?? error) as NodeJS.ErrnoException;
  return cause.code ?? toErrorData(cause).message;
}

/** fetch refuses a URL with credentials. It drops this header on a redirect to another host. */
function loginHeaders({ username, password }: URL): Record<string, string> {
  if (username === '' && password === '') return {};
  const login = Buffer.from(unescape(`${username}:${password}`));
  return { authorization: `Basic ${login.toString('base64')}` };
}

async function readBounded(body: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > DOWNLOAD_MAX_MIB * 2 ** 20) throw new Error(`more than ${DOWNLOAD_MAX_MIB} MiB`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
