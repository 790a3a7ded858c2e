/** Prints a warning of a command as one separate line on stderr. */
import { inOneLine } from '../base/one-line.js';

export function warn(text: string): void {
  const erase = process.stderr.isTTY ? '\r\u001b[K' : '';
  process.stderr.write(`${erase}lockstep: ${inOneLine(text)}\n`);
}
