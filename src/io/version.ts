/** The version of the running lockstep. */
import { readFileSync } from 'node:fs';
import { packagePath } from './package.js';

export function version(): string {
  const text = readFileSync(packagePath('package.json'), 'utf8');
  return (JSON.parse(text) as { version: string }).version;
}
