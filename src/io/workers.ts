/** The built files that threads and helper processes start from, and the flags that threads get. */
import { existsSync } from 'node:fs';
import { LockstepError } from '../base/errors.js';

/** The compiled worker, even if this file itself runs from its source (under a test runner). */
export function workerFile(name: 'replica' | 'origin' | 'service' | 'simulation' | 'reaper'): URL {
  const source = import.meta.url.endsWith('.ts');
  const file = new URL(`${source ? '../../dist' : '../..'}/workers/${name}.js`, import.meta.url);
  if (existsSync(file)) return file;
  throw new LockstepError('harness', `worker ${name}.js is not built: npm run build`);
}

/**
 * Threads inherit the flags of the process. With `--input-type` they could not load a file, so they
 * get none: Node refuses most flags of a process when they are passed to a thread.
 */
export function workerFlags(): { readonly execArgv?: string[] } {
  return process.execArgv.some((flag) => flag.startsWith('--input-type')) ? { execArgv: [] } : {};
}
