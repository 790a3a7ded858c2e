/**
 * Failed seeds that workers shrink. The task and its outcome are objects of the board, because a
 * run may be larger than a message. Messages say that they are there.
 */
import { deserialize, serialize } from 'node:v8';
import type { WorkQueue } from './work-queue.js';
import type { ShrunkScenario } from '../shrink/scenario.js';
import type { ShrinkTask } from '../shrink/shrinker.js';
import { digestOf } from './job.js';
import { resultAt } from './results.js';

export interface ShrinkPlace {
  readonly board: WorkQueue;
  readonly group: string;
  readonly sweep: string;
  /** Stores what the workers of the sweep need, unless it is there. */
  readonly prepare: () => Promise<void>;
}

/**
 * Waits for a worker. Null: the run does not fail, or ended the worker's thread.
 *
 * Errors: those of the board.
 */
export async function shrunkByWorker(
  task: ShrinkTask,
  { board, group, sweep, prepare }: ShrinkPlace,
  signal: AbortSignal | undefined,
): Promise<ShrunkScenario | null> {
  const bytes = serialize(task);
  const topic = `${sweep}.shrink.${digestOf(bytes)}`;
  const ask = async (): Promise<void> => {
    const work = `${group}.${topic}`;
    if ((await board.topics('work', work)).length > 0) return;
    await prepare();
    await board.store(topic, bytes);
    await board.post('work', work);
  };
  if ((await board.read('results', topic)) === null) await ask();
  await resultAt(board, topic, { ask }, signal);
  const outcome = await board.load(outcomeOf(topic));
  return outcome === null ? null : (deserialize(outcome) as ShrunkScenario);
}

/** The worker's part. `shrink` returns null as above. */
export async function answerShrink(
  board: WorkQueue,
  topic: string,
  shrink: (task: ShrinkTask) => Promise<ShrunkScenario | null>,
): Promise<void> {
  const bytes = await board.load(topic);
  // The sweep ended in the meantime.
  if (bytes === null) return;
  const outcome = await shrink(deserialize(bytes) as ShrinkTask);
  if (outcome !== null) await board.store(outcomeOf(topic), serialize(outcome));
  await board.post('results', topic);
}

function outcomeOf(topic: string): string {
  return `${topic}.outcome`;
}
