/** A comparison of a stream's replicas, as text for people. */
import { duration } from '../../base/duration-text.js';
import type { CountsReport } from '../replicas/counts.js';
import type { AgainstOrigin, Disagreement, ReplicasReport } from '../replicas/report.js';
import type { ReplicaExplanation } from '../replicas/facts.js';
import {
  counted,
  countsText,
  grouped,
  groupedRange,
  listed,
  section,
  table,
} from '../../base/text.js';
import { loadText, RANGES_SHOWN, reasonText, sizeText, spanText, total } from './text.js';

const MEANING: Readonly<Record<ReplicaExplanation, string>> = {
  settled: 'they agreed when they were read again',
  expired: 'older than max_age, and not yet or no longer there',
  ttl: 'their own time to live has passed (Nats-TTL)',
  'per subject': 'later messages took their place on the subject (max_msgs_per_subject)',
  head: "below the stream's first: max_msgs or max_bytes leaves no room for it",
};

export function replicasLines(report: ReplicasReport): string[] {
  const { replicas, coverage, differences, behind, explained, unconfirmed, load } = report;
  const rows = Object.entries(replicas).map(([server, { leader, current, read, ...rest }]) => [
    `replica ${server}`,
    leader ? 'leader' : current ? 'current' : 'not current',
    read === 'none' ? 'not read' : counted(rest.messages, 'message'),
    ...(rest.reason === null ? [] : [rest.reason]),
  ]);
  const explanations = explained.map(({ kind, count, first, last }) => {
    return `${grouped(count)} ${kind}: ${groupedRange({ first, last })}: ${MEANING[kind]}`;
  });
  const seenOnce = unconfirmed.map((range) => `${groupedRange(range)}: could not be read again`);
  return [
    replicasHeadline(report),
    '',
    ...table(rows, new Set([2])),
    `read      ${coverage.depth}: ${coverage.claim}`,
    ...section('different', differences.map(disagreementText)),
    ...section('origin', report.against_origin.map(againstText)),
    ...section('behind', behind.map(disagreementText)),
    ...section('seen once', seenOnce.slice(0, RANGES_SHOWN)),
    ...section('explained', explanations),
    `load      ${loadText(load)}`,
    `next      ${report.next}`,
  ];
}

/** The result in one line. */
function replicasHeadline(report: ReplicasReport): string {
  const { result, stream, replicas, coverage, differences } = report;
  const read = Object.keys(replicas).filter((server) => replicas[server]!.read !== 'none');
  const whole = `${stream.name} on ${listed(read)}`;
  const text = `${result}: ${whole}, ${spanText(coverage, 1)}`;
  const disagree = `: they disagree at ${counted(total(differences), 'sequence')}`;
  return text + (result === 'different' ? disagree : '') + reasonText(report);
}

/** `1 missing: 51: n1 and n2 hold the same, n3 has none` */
function disagreementText(difference: Disagreement): string {
  const { kind, count, ranges, holding, lacking, unread } = difference;
  const shown = ranges.slice(0, RANGES_SHOWN).map(groupedRange).join(', ');
  const more = ranges.length - RANGES_SHOWN;
  const rest = more > 0 ? ` and ${counted(more, 'more range')}` : '';
  const parties = [
    ...holding.map((servers, at) => `${listed(servers)} ${heldText(servers, at)}`),
    ...(lacking.length === 0 ? [] : [`${listed(lacking)} ${verb(lacking, 'has', 'have')} none`]),
    ...(unread.length === 0
      ? []
      : [`${listed(unread)} ${verb(unread, 'was', 'were')} not read there`]),
  ];
  return `${grouped(count)} ${kind}: ${shown}${rest}: ${parties.join(', ')}`;
}

/** `51: the origin holds what n1 and n2 hold, and n3 not` */
function againstText({ seq, held_by_origin, like_origin, unlike_origin }: AgainstOrigin): string {
  const text = `${grouped(seq)}: the origin holds`;
  if (!held_by_origin) return `${text} none that the mirror takes`;
  if (like_origin.length === 0) return `${text} another one than each of them`;
  const unlike = unlike_origin.length === 0 ? '' : `, and ${listed(unlike_origin)} not`;
  return `${text} what ${listed(like_origin)} ${verb(like_origin, 'holds', 'hold')}${unlike}`;
}

function verb(servers: readonly string[], singular: string, plural: string): string {
  return servers.length === 1 ? singular : plural;
}

function heldText(servers: readonly string[], at: number): string {
  if (at > 0) return `${verb(servers, 'has', 'have')} another one`;
  return servers.length > 1 ? 'hold the same' : 'has one';
}

/** Replicas compared by the counts of their servers. */
export function countsLines(report: CountsReport): string[] {
  const rows = Object.entries(report.replicas).map(([server, { leader, current, state }]) => [
    `replica ${server}`,
    leader ? 'leader' : current ? 'current' : 'not current',
    ...(state === null ? ['no answer'] : [countsText(state), sizeText(state.bytes)]),
  ]);
  const { looks, watchedMs } = report;
  const watched = looks === 1 ? '' : ` in ${duration(watchedMs)}`;
  const whole = `${report.stream.name} on ${listed(Object.keys(report.replicas))}`;
  return [
    `${report.result}: ${whole}, by the counts of their servers${reasonText(report)}`,
    '',
    ...table(rows),
    `counted   ${counted(looks, 'time')}${watched}: ${report.claim}`,
    `next      ${report.next}`,
  ];
}
