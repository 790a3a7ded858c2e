/** The file of `verify --resume`: where a comparison ended, so that the next one continues. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { LockstepError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { cannotWrite } from '../../io/output-file.js';
import { printable, quoted } from '../../base/text.js';
import { readInput } from '../../io/input-file.js';
import { readText } from '../../io/source.js';
import { parseToken, type ResumeToken } from '../../verify/resume.js';
import { warn } from '../warn.js';

/** The longest token that is printed without being asked for. */
const TOKEN_SHOWN_MAX = 4_096;

interface ResumeFlags {
  readonly resume?: string;
  readonly from?: string;
  readonly to?: string;
}

/** Null: there is no file yet. Errors: usage. */
export function tokenIn({ resume, from, to }: ResumeFlags): ResumeToken | null {
  if (resume === undefined || !existsSync(resume)) return null;
  if (from !== undefined || to !== undefined) {
    throw new LockstepError('usage', '--resume: the file sets the range; leave them out');
  }
  return parseToken(`--resume: ${plain(resume)}`, readText('--resume', resume, readInput));
}

/**
 * Writes the token, or prints it if that fails, since it may stand for hours of reading.
 *
 * @param file  undefined: the user named none
 */
export function keepToken(token: ResumeToken, file: string | undefined): void {
  const text = JSON.stringify(token);
  const isWritten = file !== undefined && isWrittenTo(file, `${text}\n`);
  process.stderr.write(`${printable(adviceOn(text, file, isWritten))}\n`);
}

/** Removes the token after a complete comparison. The next run with this file reads everything. */
export function removeToken(file: string): void {
  try {
    rmSync(file, { force: true });
  } catch (error) {
    warn(`${cannotWrite('--resume', file, error).message}; remove it: the comparison is complete`);
  }
}

function adviceOn(text: string, file: string | undefined, isWritten: boolean): string {
  if (isWritten) return `go on with --resume ${quoted(file!)}`;
  if (file === undefined && text.length > TOKEN_SHOWN_MAX) {
    return 'the place where it ended is too long to print; --resume FILE keeps it';
  }
  return `go on with --resume FILE, where FILE holds: ${text}`;
}

function isWrittenTo(file: string, text: string): boolean {
  try {
    writeFileSync(file, text);
    return true;
  } catch (error) {
    warn(cannotWrite('--resume', file, error).message);
    return false;
  }
}
