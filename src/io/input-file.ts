/**
 * Reads files that a user names, whole and decoded. `-` is standard input. A file that has no end,
 * waits for a writer or would fill the memory is refused before it is opened.
 */
import { readFileSync, readSync, statSync } from 'node:fs';
import { LockstepError } from '../base/errors.js';
import { INPUT_BYTES_MAX } from '../base/limits.js';
import { formatSize } from '../base/units.js';
import { decodeText } from './decoding.js';
import { STANDARD_INPUT, type ReadFile } from './source.js';

const STDIN_FD = 0;
const CHUNK_BYTES = 64 * 1024;
const RETRY_MS = 10;

/** Standard input can be read only once, but a command may need it again. */
let piped: Buffer | null = null;

/** Throws the file system's error, or a usage error that says why the file is not read. */
export function readInput(path: string, bytesMax = INPUT_BYTES_MAX): string {
  if (path === STANDARD_INPUT) {
    piped ??= readToEnd(STDIN_FD, INPUT_BYTES_MAX);
    checkSize(piped.length, bytesMax);
    return decodeText(piped);
  }
  const stats = statSync(path);
  if (stats.isDirectory()) throw new LockstepError('usage', 'is a directory');
  if (!stats.isFile()) throw new LockstepError('usage', 'is not a regular file');
  checkSize(stats.size, bytesMax);
  return decodeText(readFileSync(path));
}

/** `readInput`, which adds the path of each file to the list. */
export function listing(paths: string[]): ReadFile {
  return (path, bytesMax) => {
    paths.push(path);
    return readInput(path, bytesMax);
  };
}

function checkSize(bytes: number, bytesMax: number): void {
  if (bytes <= bytesMax) return;
  throw new LockstepError('usage', `is larger than ${formatSize(bytesMax)}`);
}

/** The size of standard input is not known beforehand, and a pipe may have a slower writer. */
function readToEnd(fd: number, bytesMax: number): Buffer {
  const chunk = Buffer.alloc(CHUNK_BYTES);
  const chunks: Buffer[] = [];
  let bytes = 0;
  for (;;) {
    const count = readSome(fd, chunk);
    if (count === 0) return Buffer.concat(chunks, bytes);
    bytes += count;
    checkSize(bytes, bytesMax);
    chunks.push(Buffer.from(chunk.subarray(0, count)));
  }
}

/** Returns 0 at the end of the input. */
function readSome(fd: number, chunk: Buffer): number {
  for (;;) {
    try {
      return readSync(fd, chunk);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'EOF') return 0;
      if (code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
    }
  }
}
