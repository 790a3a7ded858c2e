/** `lockstep report`: writes the HTML report for a file of events, even from an earlier release. */
import { createReadStream, existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { LockstepError } from '../base/errors.js';
import {
  cannotWrite,
  checkOutputFile,
  isSameFile,
  OutputFile,
  STANDARD_OUTPUT,
} from '../io/output-file.js';
import { isPage, renderPage } from '../report/html/document.js';
import { printable } from '../base/text.js';
import { EVENTS_FILE, pageFileOf, PAGE_FILE } from '../io/layout.js';
import { readStory } from '../report/html/read.js';
import type { Story } from '../report/html/types.js';
import { encodingOf } from '../io/decoding.js';
import { cannotRead, shownPath, STANDARD_INPUT } from '../io/source.js';

/** As many bytes show the encoding of a text. */
const ENCODING_BYTES = 4;

/**
 * @param given  a file of events, or the folder of a run
 * @param out  the file to write; undefined: one beside the events
 */
export async function report(given: string, out: string | undefined): Promise<void> {
  const path = eventsIn(given);
  const target = out ?? besideOf(path);
  if (isSameFile(path, target)) {
    const text = `--out: ${shownPath(target)} holds the events; name another file`;
    throw new LockstepError('usage', text);
  }
  if (out === undefined) refuseForeign(target);
  else if (out !== STANDARD_OUTPUT) checkOutputFile('--out', out);
  const page = renderPage(await storyOf(path));
  if (target === STANDARD_OUTPUT) {
    process.stdout.write(page);
    return;
  }
  using file = new OutputFile(target, (error) => {
    throw cannotWrite('--out', target, error);
  });
  file.write(page);
  process.stdout.write(`report: ${printable(target)}\n`);
}

function eventsIn(path: string): string {
  const events = join(path, EVENTS_FILE);
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  return isFolder && existsSync(events) ? events : path;
}

/** The user did not name this file. Errors: usage, if it exists and is not a report. */
function refuseForeign(target: string): void {
  if (statSync(target, { throwIfNoEntry: false })?.isFile() !== true) return;
  if (isPage(readFileSync(target, 'utf8'))) return;
  const text = `${shownPath(target)} is not a report of lockstep; name another file with --out`;
  throw new LockstepError('usage', `report: ${text}`);
}

function besideOf(path: string): string {
  return path === STANDARD_INPUT ? PAGE_FILE : join(dirname(path), pageFileOf(basename(path)));
}

/** Reads a file or standard input of any length and encoding as text. */
async function* textOf(path: string): AsyncGenerator<string> {
  const input = path === STANDARD_INPUT ? process.stdin : createReadStream(path);
  let beginning = Buffer.alloc(0);
  let decoder: InstanceType<typeof TextDecoder> | null = null;
  for await (const part of input as AsyncIterable<Buffer>) {
    if (decoder !== null) {
      yield decoder.decode(part, { stream: true });
      continue;
    }
    // A pipe may bring fewer bytes than show the encoding.
    beginning = Buffer.concat([beginning, part]);
    if (beginning.length < ENCODING_BYTES) continue;
    decoder = new TextDecoder(encodingOf(beginning).label);
    yield decoder.decode(beginning, { stream: true });
  }
  yield decoder === null
    ? new TextDecoder(encodingOf(beginning).label).decode(beginning)
    : decoder.decode();
}

async function storyOf(path: string): Promise<Story> {
  try {
    return await readStory(textOf(path), shownPath(path));
  } catch (error) {
    const isNamed = error instanceof LockstepError && error.message.startsWith(shownPath(path));
    throw isNamed ? error : cannotRead('report', path, error);
  }
}
