/** `lockstep report`: writes the HTML report for a file of events, even from an earlier release. */
import { createReadStream, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt, LockstepError, ruleError } from '../base/errors.js';
import {
  cannotWrite,
  checkOutputFile,
  isSameFile,
  OutputFile,
  STANDARD_OUTPUT,
} from '../io/output-file.js';
import { isPage, renderPage } from '../report/html/document.js';
import { printable } from '../base/text.js';
import { BENCH_FILE, EVENTS_FILE, pageFileOf, PAGE_FILE, SUMMARY_FILE } from '../io/layout.js';
import { readReport } from '../report/read-events.js';
import { encodingOf } from '../io/decoding.js';
import { cannotRead, shownPath, STANDARD_INPUT } from '../io/source.js';

/** As many bytes show the encoding of a text. */
const ENCODING_BYTES = 4;
/** An error suggests this many files of events, and searches this many folders for them. */
const SUGGESTIONS_MAX = 3;
const FOLDERS_MAX = 200;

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
  const page = renderPage(await readReport(textOf(path), shownPath(path)));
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

/** Errors: usage, for results without events and for a folder that is not that of one run. */
function eventsIn(path: string): string {
  const stats = attempt(() => statSync(path));
  if (stats?.isDirectory() === true) {
    const events = join(path, EVENTS_FILE);
    if (existsSync(events)) return events;
    throw ruleError('report', `${shownPath(path)} has no ${EVENTS_FILE}; ${suggestEvents(path)}`);
  }
  if (stats?.isFile() === true && [SUMMARY_FILE, BENCH_FILE].includes(basename(path))) {
    throw ruleError(
      'report',
      `${shownPath(path)} has results, not events; ${suggestEvents(dirname(path))}`,
    );
  }
  return path;
}

/** Names the files of events in a folder and below it, the nearest ones first. */
function suggestEvents(root: string): string {
  const folders = [root];
  const files: string[] = [];
  for (const folder of folders) {
    for (const entry of attempt(() => readdirSync(folder, { withFileTypes: true })) ?? []) {
      const path = join(folder, entry.name);
      if (entry.isDirectory() && folders.length < FOLDERS_MAX) folders.push(path);
      else if (entry.name.endsWith('.ndjson')) files.push(path);
    }
  }
  if (files.length === 0)
    return 'runs, replays, failed tests and the failed runs of a sweep or a comparison have events';
  const shown = files.slice(0, SUGGESTIONS_MAX).map((file) => shownPath(file));
  return `name a file of events, such as ${shown.join(' or ')}`;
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

/** Reads a file or standard input of any length and encoding as text. Errors: usage. */
async function* textOf(path: string): AsyncGenerator<string> {
  try {
    yield* decoded(path);
  } catch (error) {
    throw cannotRead('report', path, error);
  }
}

async function* decoded(path: string): AsyncGenerator<string> {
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
