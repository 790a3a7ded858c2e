/** JSON files that a user names. Every command reports their errors in the same words. */
import { LockstepError, toErrorData } from '../base/errors.js';
import { plain } from '../base/one-line.js';

/** Errors: usage, without the name of the file. They quote a few letters of the text. */
export function parseJson(text: string): unknown {
  if (text.trim() === '') throw new LockstepError('usage', 'is empty');
  try {
    return JSON.parse(text);
  } catch (error) {
    const why = (error as Error).message.replace(
      / in JSON at position (\d+).*$/,
      (_, at: string) => {
        const line = text.slice(0, Number(at)).split('\n').length;
        return ` on line ${line}`;
      },
    );
    throw new LockstepError('usage', `is not JSON (${plain(why)})`);
  }
}

/** A file's name, for errors, and its text. */
export interface NamedText {
  readonly path: string;
  readonly text: string;
}

/** Errors: usage, with the name of the file. */
export function parseNamed({ path, text }: NamedText): unknown {
  try {
    return parseJson(text);
  } catch (error) {
    throw new LockstepError('usage', `${path}: ${toErrorData(error).message}`);
  }
}
