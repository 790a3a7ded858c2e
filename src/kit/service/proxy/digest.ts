/** Names a message by its content, so that a retry has the same name. */
import { createHmac, randomBytes } from 'node:crypto';

/** Without it, a short body or a token in a query could be guessed from the evidence. */
const KEY = randomBytes(16);

/** Short enough to be read. */
export function digestOf(...parts: readonly (string | Uint8Array)[]): string {
  return fingerprintOf(...parts).slice(0, 6);
}

/** Long enough that no two messages of a test share it by chance. */
export function fingerprintOf(...parts: readonly (string | Uint8Array)[]): string {
  const hash = createHmac('sha256', KEY);
  for (const part of parts) hash.update(part);
  return hash.digest('hex').slice(0, 12);
}
