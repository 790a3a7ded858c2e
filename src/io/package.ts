/**
 * Locates the files of the package, both in the built version and as source under a test runner.
 */
import { fileURLToPath } from 'node:url';

const ROOT = import.meta.url.endsWith('.ts') ? '../../' : '../../../';

/** The path of a file or folder of the package; without a name, the package's own folder. */
export function packagePath(name = ''): string {
  return fileURLToPath(new URL(`${ROOT}${name}`, import.meta.url));
}
