/** The end of a service's log in one line, for errors. */
import { inOneLine } from '../../base/one-line.js';

const SHOWN_MAX = 400;
/** Lines of a crash that hide its message: stack frames, and the version that Node adds. */
const FRAME = /^\s+at |^Node\.js v\d/;

export function lastWords(log: string): string {
  const lines = log.split('\n').map((line) => line.trimEnd());
  const text = lines.filter((line) => line !== '' && !FRAME.test(line)).join(' | ');
  if (text === '') return 'it logged nothing';
  const end = text.length > SHOWN_MAX ? `…${text.slice(-SHOWN_MAX)}` : text;
  return `its log ends with: ${inOneLine(end)}`;
}
