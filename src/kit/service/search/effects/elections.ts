/** Waits for the elections after a crash. A server calls itself healthy before they are over. */
import type { Json } from '../../../../base/json.js';
import { poll } from '../../../../io/waits.js';
import { API_ERROR } from '../../../../nats/assumptions.js';
import type { JetStreamAdmin } from '../../../../nats/jetstream/admin.js';
import { isReplicated, placementOf } from '../../../../nats/jetstream/descriptions.js';
import { apiErrorOf } from '../../../../nats/jetstream/requests.js';
import { listConsumers } from '../../../../testbed/client.js';
import type { TestParts } from '../../test-parts.js';

const FOR_A_LEADER = { withinMs: 30_000, everyMs: 100 };
const DELETED: readonly (number | null)[] = [API_ERROR.streamNotFound, API_ERROR.consumerNotFound];

type Question = (admin: JetStreamAdmin) => Promise<Json>;

/**
 * Call it before a crash. Returns a wait until each replicated stream and consumer of that time has a
 * leader again, or is deleted. It resolves to the names of those that have none.
 *
 * @internal
 */
export async function watchElections({
  client,
  signal,
}: Pick<TestParts, 'client' | 'signal'>): Promise<() => Promise<string[]>> {
  const questions = await client.requestWithRetries(replicatedIn);
  const isLed = (question: Question): Promise<boolean> =>
    client.ask(question).then(
      (info) => placementOf(info).leader !== null,
      (error: unknown) => DELETED.includes(apiErrorOf(error)),
    );
  return async () => {
    const waits = Array.from(questions, async ([name, each]) =>
      (await poll(FOR_A_LEADER, async () => signal.aborted || isLed(each))) ? [] : [name],
    );
    return (await Promise.all(waits)).flat();
  };
}

async function replicatedIn(admin: JetStreamAdmin): Promise<Map<string, Question>> {
  const questions = new Map<string, Question>();
  for (const name of await admin.streamNames())
    if (isReplicated(await admin.streamInfo(name)))
      questions.set(name, (later) => later.streamInfo(name));
  for (const { stream, name, info } of await listConsumers(admin))
    if (isReplicated(info))
      questions.set(`consumer ${name} of ${stream}`, (later) => later.consumerInfo(stream, name));
  return questions;
}
