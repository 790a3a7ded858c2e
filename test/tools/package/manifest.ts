/** The fields of package.json that tests read. */
import { readFileSync } from 'node:fs';

type Texts = Readonly<Record<string, string>>;

interface Manifest {
  readonly version: string;
  readonly bin: Texts;
  readonly exports: Readonly<Record<string, Texts>>;
  readonly dependencies: Texts;
  readonly devDependencies: Texts;
  readonly peerDependencies: Texts;
}

export const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as Manifest;

/** `vitest` -> `vitest@4.1`: the range that lockstep itself uses. */
export function withVersion(name: string): string {
  return `${name}@${manifest.dependencies[name] ?? manifest.devDependencies[name]!}`;
}
