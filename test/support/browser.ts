/** The Chromium that shows HTML reports to tests and tools. */
import { execFileSync } from 'node:child_process';
import { chromium, type Browser } from 'playwright-core';
import { attempt } from '../../src/base/errors.js';

const OFFLINE = ['--disable-quic', '--no-first-run', '--disable-background-networking'];

/** Null: there is none on the PATH. */
export function findChromium(): string | null {
  return attempt(() => execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim());
}

export function launchChromium(): Promise<Browser> {
  const executablePath = findChromium();
  if (executablePath === null) throw new Error('chromium is not on the PATH; install it');
  return chromium.launch({ executablePath, args: OFFLINE });
}
