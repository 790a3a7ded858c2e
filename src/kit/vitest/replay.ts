/** The command that repeats one test with the same seed and driver. */
import type { TestContext } from 'vitest';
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
  const escaped = names.map((name) => name.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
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

/** Removes what the name of a test got because it is run with many seeds. */
function ownName({ name, meta }: Task): string {
  return meta.lockstep === undefined
    ? name
    : name.replace(/( \(\d+ of \d+ seeds\))?( again)?$/, '');
}
