/** Windows lacks process groups, SIGSTOP, /bin/sh and a way to sync a folder. */
import { LockstepError } from '../base/errors.js';

/** Returns why a feature that needs one of them cannot work here; null: it can. */
export function lacksPosix(feature: string): string | null {
  if (process.platform !== 'win32') return null;
  return `${feature} is not supported on Windows; run lockstep in WSL (wsl --install)`;
}

/** Errors: usage, on Windows. */
export function requirePosix(feature: string): void {
  const lack = lacksPosix(feature);
  if (lack !== null) throw new LockstepError('usage', lack);
}
