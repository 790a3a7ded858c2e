/** Finds the work that consumers have left behind, because they were deleted or have expired. */
import { objectOf } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import { filtersOf, isDurable, type ListedConsumer } from '../../testbed/client.js';
import { MET, type Look } from '../../testbed/until.js';
import { auditConsumer } from './acknowledgements.js';
import type { DrainOptions } from './consumer.js';
import { sequencesText } from './records.js';
import { actsAsDurable, isReliedOn } from './search/consumers.js';
import type { TestParts } from './test-parts.js';

interface Abandoned extends ListedConsumer {
  /** The first sequence that it has not come to; Infinity: not known. */
  readonly next: number;
}

/** @param active  the consumers that are durable or have a reader */
export async function lookAtAbandoned(
  active: readonly ListedConsumer[],
  parts: TestParts,
  { ignore = [], unacknowledged }: DrainOptions & { readonly ignore?: readonly string[] },
): Promise<Look<void>> {
  const leftBy = unacknowledged === 'allowed' ? untouched : unfinished;
  for (const listed of await findAbandoned(active, parts)) {
    const left = ignore.includes(listed.name) ? null : await leftBy(listed, parts);
    if (left === null) continue;
    const title = `consumer ${plain(listed.name)} of ${listed.stream}`;
    return { seen: `nobody reads ${title}: ${left}. If that is intended, name it in \`ignore\`` };
  }
  return MET;
}

async function unfinished(listed: Abandoned, parts: TestParts): Promise<string | null> {
  const { outcome, text } = await auditConsumer(listed, parts);
  return outcome === 'passed' ? null : text;
}

/** A service that may give messages up still has to come to each of them. */
async function untouched(
  listed: Abandoned,
  { client, traffic }: TestParts,
): Promise<string | null> {
  const { stream, name, info, next } = listed;
  if (isDurable(listed) || next === Infinity) return null;
  const { delivered, acked, refused } = traffic.stream(stream).consumer(name);
  const isCumulative = objectOf(info['config'])['ack_policy'] === 'all';
  const open = delivered
    .without(isCumulative ? IntervalSet.span(1, acked.last) : acked)
    .without(refused);
  if (open.count > 0) return `${sequencesText(open)}: delivered, but not answered`;
  for (const filter of filtersOf(info)) {
    const message = await client.ask((admin) => admin.messageFrom(stream, next, filter));
    if (message !== null) return `seq ${message.seq}: stored, but never delivered`;
  }
  return null;
}

/**
 * Durable ones, or those that act as such, that were used and deleted, and a service's last one on
 * a stream that has no active consumer, unless the service only looked at the stream. Notes those that were replaced.
 */
async function findAbandoned(
  active: readonly ListedConsumer[],
  { client, traffic }: TestParts,
): Promise<Abandoned[]> {
  if (traffic.isOpaque) return [];
  const streams = await client.ask((admin) => admin.streamNames());
  return streams.flatMap((stream) => {
    const names = active.filter((each) => each.stream === stream).map(({ name }) => name);
    const known = traffic
      .stream(stream)
      .consumers.flatMap(({ creation, acked, refused, delivered }) => {
        if (creation === null) return [];
        const isUsed = delivered.count > 0;
        const wantsAcks = objectOf(creation.info['config'])['ack_policy'] !== 'none';
        const isForWork = isUsed
          ? acked.count + refused.count > 0
          : wantsAcks && !isDurable({ stream, ...creation });
        return {
          stream,
          ...creation,
          isUsed,
          isForWork,
          wantsAcks,
          next: isUsed ? delivered.last + 1 : creation.start,
        };
      });
    const own = names.length === 0 ? known.filter(({ isOfService }) => isOfService) : [];
    // A fault may have lost every answer, so that a worker seems to have only looked.
    const last =
      own.findLast(({ isForWork }) => isForWork) ??
      own.findLast(
        ({ isUsed, wantsAcks }) => isUsed && wantsAcks && traffic.answeredStreams.has(stream),
      );
    // One that the trial without a fault deleted too was for a single job.
    const wasKept = (each: ListedConsumer): boolean =>
      isDurable(each) ||
      (traffic.earlierDurables.has(`${stream}.${each.name}`) && isReliedOn(each, traffic, true));
    const isReplaced = (each: ListedConsumer): boolean =>
      !isDurable(each) &&
      actsAsDurable(each, traffic.earlierConsumers) &&
      !isReliedOn(each, traffic, true);
    for (const { name } of known.filter((each) => !names.includes(each.name) && isReplaced(each)))
      traffic.replacedConsumers.add(name);
    return known.filter(
      (each) => each === last || (each.isUsed && !names.includes(each.name) && wasKept(each)),
    );
  });
}
