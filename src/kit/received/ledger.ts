/** Checks the messages that a service received against those that were published. */
import { decideOn } from '../../base/decision.js';
import { checkWord } from '../../base/errors.js';
import { loadHasher } from '../../base/hasher.js';
import { grouped } from '../../base/text.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { reportOn, type CheckReport } from '../../base/check-report.js';
import type { Stream } from '../service/stream.js';
import { isStream, publishedIn, reportIfIncomplete } from './published.js';
import {
  compareReceived,
  ORDERS,
  type ReceivedMessage,
  type ReceivedOptions,
  type ReceivedReport,
} from './received.js';
import type { TestLedger } from './test-ledger.js';

/** The messages that a service has to receive: a cluster's ledger, a stream, or a list. */
export type Ledger = TestLedger | Stream | readonly ReceivedMessage[];

/**
 * Checks that a service received each message of the ledger once, in order and unchanged.
 *
 * @param received  the messages in the order of their arrival
 */
export async function checkLedger(
  received: readonly ReceivedMessage[],
  ledger: Ledger,
  options: ReceivedOptions = {},
): Promise<CheckReport> {
  validateArguments('checkLedger', received, ledger, options);
  if (!isStream(ledger)) {
    return reportOf(await compareReceived(received, ledger, await loadHasher(), options));
  }
  const published = await publishedIn(ledger);
  const { messages, faults } = published;
  const incomplete = reportIfIncomplete(published);
  if (incomplete !== null) return incomplete;
  const report = await compareReceived(received, messages, await loadHasher(), options, faults);
  ledger.suspect(report.suspects);
  return reportOf(report);
}

function reportOf({ counts, named, unknown, uncompared }: ReceivedReport): CheckReport {
  const { ok, lost, duplicated, reordered, corrupt, phantom } = counts;
  const violations = lost + duplicated + reordered + corrupt + phantom;
  const total = ok + violations;
  // A ledger without messages proves nothing about a service.
  const required = Math.max(1, total);
  const examined = Math.max(0, total - uncompared);
  return reportOn(decideOn([{ unit: 'messages', required, examined, violations }]), () => {
    if (violations === 0) return total === 0 ? ['nothing was published'] : unknown;
    const texts = Object.entries(counts).map(([kind, count]) => `${grouped(count)} ${kind}`);
    return [texts.join(', '), ...named];
  });
}

/** @param caller  the name of the function or matcher, for errors */
export function validateArguments(
  caller: string,
  received: unknown,
  ledger: Ledger,
  options: ReceivedOptions,
): asserts received is readonly ReceivedMessage[] {
  if (!Array.isArray(received)) {
    throw new TypeError(`${caller} takes what was received, as a list of { seq | id, body }`);
  }
  const isOfCluster = typeof (ledger as Partial<TestLedger> | null)?.report === 'function';
  if (!isOfCluster && !isStream(ledger) && !Array.isArray(ledger)) {
    const known = 'cluster.ledger, a stream of nats, or a list of what was sent';
    throw new TypeError(`${caller} compares with ${known}`);
  }
  checkKeys(caller, options, ['duplicates', 'bodies', 'subjects', 'order']);
  const { duplicates, bodies, subjects, order } = options;
  checkWord(`${caller}: duplicates`, duplicates, 'allowed');
  checkWord(`${caller}: bodies`, bodies, 'ignored');
  checkWord(`${caller}: subjects`, subjects, 'ignored');
  if (order !== undefined && !ORDERS.includes(order)) {
    throw refusal(`${caller}: order`, order, `one of ${ORDERS.join(', ')}`);
  }
}
