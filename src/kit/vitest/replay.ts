/** The command that repeats one test with the same seed and driver. */
import type { TestContext } from 'vitest';
import { OBEYED } from '../../base/one-line.js';
import { quoted } from '../../base/text.js';
import { execWords } from '../../io/program.js';
import {
  binaryOf,
  binaryWord,
  defaultBinary,
  SERVER_VARIABLE,
  versionOf,
} from '../../nats/servers/binary.js';

type Task = TestContext['task'];

export function replayOf(task: Task, on: string, seed: number | string): string {
  const names: string[] = [];
  for (let each: Task | Task['suite'] = task; each !== undefined; each = each.suite) {
    if (each !== task.file) names.unshift(each === task ? ownName(task) : each.name);
  }
  const escaped = names.map(patternOf);
  // vitest 4 joins the names of suite and test with a space, and vitest 5 with ` > `.
  const pattern = `^${escaped.join('( >)? ')}$`;
  const words = [...execWords(process.env), 'vitest', 'run', task.file.name, '-t', pattern];
  return [`LOCKSTEP_SEED=${seed}`, `LOCKSTEP_ON=${on}`, ...words.map(quoted)].join(' ');
}

/** Names the server's version before a command. Empty if there is no such server. */
export async function serverVariable(natsServer: string | undefined): Promise<string> {
  try {
    const binary = await (natsServer === undefined ? defaultBinary() : binaryOf('', natsServer));
    return `${SERVER_VARIABLE}=${quoted(binaryWord(binary, await versionOf(binary)))} `;
  } catch {
    // The start of the servers reports why.
    return '';
  }
}

/** Matches the name, and has no character that a terminal or a CI system would obey. */
function patternOf(name: string): string {
  const escapeUnit = (unit: string): string =>
    `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  // vitest compiles the pattern without the flag `u`, so each half of a surrogate pair is escaped.
  const escapeAll = (found: string): string => found.replace(/[^]/g, escapeUnit);
  return name.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replace(OBEYED, escapeAll);
}

/** Removes what the name of a test got because it is run with many seeds. */
function ownName({ name, meta }: Task): string {
  return meta.lockstep === undefined
    ? name
    : name.replace(/( \(\d+ of \d+ seeds\))?( again)?$/, '');
}
