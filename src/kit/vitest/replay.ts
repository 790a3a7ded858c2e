/** The command that repeats one test with the same seed and driver. */
import type { TestContext } from 'vitest';
import { quoted } from '../../base/text.js';

type Task = TestContext['task'];

export function replayOf(task: Task, on: string, seed: number | string): string {
  const names: string[] = [];
  for (let each: Task | Task['suite'] = task; each !== undefined; each = each.suite) {
    if (each !== task.file) names.unshift(each === task ? ownName(task) : each.name);
  }
  const pattern = `^${names.join(' ').replace(/[.*+?^${}()|[\]\\]/g, '\\$&')}$`;
  const words = ['npx', 'vitest', 'run', task.file.name, '-t', pattern];
  return [`LOCKSTEP_SEED=${seed}`, `LOCKSTEP_ON=${on}`, ...words.map(quoted)].join(' ');
}

/** Removes what the name of a test got because it is played with many seeds. */
function ownName({ name, meta }: Task): string {
  return meta.lockstep === undefined
    ? name
    : name.replace(/( \(\d+ of \d+ seeds\))?( again)?$/, '');
}
