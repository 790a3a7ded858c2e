/** A server calls itself healthy while its streams and consumers still elect their leaders. */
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
 * leader again, or is deleted. False: one has none.
 *
 * @internal
 */
export async function watchElections({
  client,
  signal,
}: Pick<TestParts, 'client' | 'signal'>): Promise<() => Promise<boolean>> {
  const questions = await client.requestWithRetries(replicatedIn);
  const isLed = (question: Question): Promise<boolean> =>
    client.ask(question).then(
      (info) => placementOf(info).leader !== null,
      (error: unknown) => DELETED.includes(apiErrorOf(error)),
    );
  return async () => {
    const waits = questions.map((each) =>
      poll(FOR_A_LEADER, async () => signal.aborted || isLed(each)),
    );
    return (await Promise.all(waits)).every(Boolean);
  };
}

async function replicatedIn(admin: JetStreamAdmin): Promise<Question[]> {
  const questions: Question[] = [];
  for (const name of await admin.streamNames())
    if (isReplicated(await admin.streamInfo(name)))
      questions.push((later) => later.streamInfo(name));
  for (const { stream, name, info } of await listConsumers(admin))
    if (isReplicated(info)) questions.push((later) => later.consumerInfo(stream, name));
  return questions;
}
