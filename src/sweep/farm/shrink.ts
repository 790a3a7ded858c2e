/**
 * Failed seeds that workers shrink. The task and its outcome are objects of the queue, because a
 * run may be larger than a message. Messages say that they are there.
 */
import { deserialize, serialize } from 'node:v8';
import { attempt } from '../../base/errors.js';
import { objectOf } from '../../base/json.js';
import type { WorkQueue } from './work-queue.js';
import type { ShrunkScenario } from '../shrink/scenario.js';
import type { ShrinkTask } from '../shrink/shrinker.js';
import { digestOf } from './build.js';
import { LOCAL_ORIGIN, type Refusal } from './job.js';
import { waitForResult } from './results.js';

export interface ShrinkPlace {
  readonly queue: WorkQueue;
  readonly group: string;
  readonly sweep: string;
  /** Stores what the workers of the sweep need, unless it is there. */
  readonly prepare: () => Promise<void>;
}

/**
 * Waits for a worker. Null: the run does not fail, or ended the worker's thread.
 *
 * Errors: those of the queue.
 */
export async function shrinkOnWorker(
  task: ShrinkTask,
  { queue, group, sweep, prepare }: ShrinkPlace,
  signal: AbortSignal | undefined,
): Promise<ShrunkScenario | null> {
  const bytes = serialize(task);
  const topic = `${sweep}.shrink.${digestOf(bytes)}`;
  const ask = async (): Promise<void> => {
    const work = `${group}.${topic}`;
    if ((await queue.topics('work', work)).length > 0) return;
    await prepare();
    await queue.store(topic, bytes);
    await queue.post('work', work);
  };
  if ((await queue.read('results', topic)) === null) await ask();
  await waitForResult(queue, topic, { ask }, signal);
  const outcome = await queue.load(outcomeOf(topic));
  return outcome === null ? null : (deserialize(outcome) as ShrunkScenario);
}

/** The worker's part. `shrink` returns null as above. The caller posts a refusal. */
export async function answerShrink(
  queue: WorkQueue,
  topic: string,
  shrink: (task: ShrinkTask) => Promise<ShrunkScenario | null>,
): Promise<Refusal | null> {
  const bytes = await queue.load(topic);
  // The sweep ended in the meantime.
  if (bytes === null) return null;
  const task = attempt((): unknown => deserialize(bytes));
  const { synthetic, ...others } = objectOf(objectOf(objectOf(task)['scenario'])['origin']);
  if (synthetic === undefined || Object.values(others).some((each) => each !== undefined))
    return LOCAL_ORIGIN;
  const outcome = await shrink(task as ShrinkTask);
  if (outcome !== null) await queue.store(outcomeOf(topic), serialize(outcome));
  await queue.post('results', topic);
  return null;
}

function outcomeOf(topic: string): string {
  return `${topic}.outcome`;
}
