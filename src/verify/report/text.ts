/** A verification as text for a person. */
import { sumOf } from '../../base/collections.js';
import type { DifferenceKind, Explanation } from '../findings.js';
import type {
  BacklogReport,
  ChangedParts,
  ObjectFinding,
  Shared,
  SideReport,
  VerifyReport,
} from '../result.js';
import {
  counted,
  duration,
  grouped,
  groupedRange,
  listed,
  section,
  table,
} from '../../base/text.js';

/** The meaning and the limits of each kind. */
const MEANING: Readonly<Record<DifferenceKind | Explanation, string>> = {
  missing: 'in the origin but not in the mirror, and no retention rule explains it',
  changed: 'the origin and the mirror hold different messages',
  beyond: 'above the last sequence of the origin, which may have been recreated',
  duplicate: 'the mirror holds it more than once',
  acknowledged: 'consumed from the mirror, or no consumer was interested',
  deduplicated: 'dropped because the mirror had a message with the same Nats-Msg-Id',
  kept: 'only in the mirror: deleted, purged or expired in the origin',
  trimmed: "dropped by the mirror's own limits",
  expired: "older than the mirror's max_age",
  ttl: 'its own time to live has passed (Nats-TTL)',
  outOfScope: 'before the start in the configuration of the mirror',
  unknown: 'a limit of the mirror or an acknowledgement there may have removed it',
  settled: 'not confirmed on the leaders: it arrived late, or a follower differs (use --replicas)',
  tailGap: "the origin's last sequences hold no message: the mirror follows with the next one",
};

/** How many ranges of one kind the text shows. */
export const RANGES_SHOWN = 5;
const OBJECTS_SHOWN = 20;

type Finding = Shared<DifferenceKind | Explanation> & { readonly parts?: ChangedParts };

export function mirrorLines(report: VerifyReport): string[] {
  const { origin, mirror, coverage, differences, unknown, explained, notes, load } = report;
  const isSample = coverage.sampled !== null;
  const [from, to] = report.gathers === true ? ['source', 'stream'] : ['origin', 'mirror'];
  const meaningOf = ({ kind }: Finding): string =>
    MEANING[kind].replaceAll(/\borigin\b/g, from).replaceAll(/\bmirror\b/g, to);
  const texts = (all: readonly Finding[]): string[] =>
    all.map((one) => foundText(one, isSample, meaningOf(one)));
  return [
    headline(report),
    '',
    ...table([sideCells(from, origin), sideCells(to, mirror)]),
    `read    ${coverage.depth}: ${coverage.claim}`,
    `backlog ${backlogText(report.backlog, mirror.state.last_seq)}${reportedText(report)}`,
    ...section('different', texts(differences)),
    ...section('unknown', texts(unknown)),
    ...section('explained', texts(explained)),
    ...section('objects', objectTexts(report.objects)),
    ...notes.map((note) => `note    ${note}`),
    `load    ${loadText(load)}`,
    `next    ${report.next}`,
  ];
}

/** The result in one line. */
function headline(report: VerifyReport): string {
  const { gathers, result, reason, origin, mirror, coverage, differences } = report;
  const relation = gathers === true ? 'with its source' : 'mirror of';
  const details = [origin.api, origin.filter].filter((detail) => detail !== undefined);
  const through = details.length === 0 ? '' : ` (${details.join(', ')})`;
  const names = `${mirror.name}, ${relation} ${origin.name}${through}`;
  const lowest = Math.min(origin.state.first_seq, mirror.state.first_seq);
  const text = `${result}: ${names}, ${spanText(coverage, lowest)}`;
  if (result !== 'different' || reason !== null) return text + reasonText(report);
  const counts = differences.map(({ kind, count, first }) => {
    return `${grouped(count)} ${kind} (${count === 1 ? '' : 'from '}${grouped(first)})`;
  });
  if (coverage.sampled === null) return `${text}: ${counts.join(', ')}`;
  const read = `${grouped(coverage.sampled)} sequences that were read`;
  return `${text}: at least ${counts.join(', ')}, of ${read}`;
}

/** The end of a headline. */
export function reasonText({ result, reason }: Pick<VerifyReport, 'result' | 'reason'>): string {
  if (result === 'explained') return ': every difference is expected';
  return reason === null ? '' : `: ${reason}`;
}

export function total(found: readonly { readonly count: number }[]): number {
  return sumOf(found, ({ count }) => count);
}

/** The part that was read of sequences that begin at `lowest`: `up to 20`, `from 5 to 20`. */
export function spanText(
  { from, to }: { readonly from: number; readonly to: number },
  lowest: number,
): string {
  if (to < from) return 'nothing compared';
  return `${from > Math.max(1, lowest) ? `from ${grouped(from)} ` : 'up '}to ${grouped(to)}`;
}

function sideCells(side: string, { name, exists, created, state }: SideReport): string[] {
  if (!exists) return [side, name, 'does not exist'];
  if (created === '') return [side, name, 'no response'];
  const { first_seq, last_seq, messages, num_deleted } = state;
  return [
    side,
    name,
    `${grouped(first_seq)} to ${grouped(last_seq)}`,
    counted(messages, 'message'),
    `${grouped(num_deleted)} deleted`,
    `created ${created.slice(0, 19)}Z`,
  ];
}

export function loadText({ msgs, bytes, api_calls }: VerifyReport['load']): string {
  const read = `${counted(msgs, 'message')}, ${sizeText(bytes)}`;
  return `${read}, ${counted(api_calls, 'request')}`;
}

function backlogText(
  { status, messages, watchedMs, mirrorLast }: BacklogReport,
  last: number,
): string {
  const count =
    messages === null || messages === 0 ? '' : `, ${counted(messages, 'message')} pending`;
  const watched = watchedMs === null ? '' : `, watched for ${duration(watchedMs)}`;
  // The mirror has moved on since its state above was read.
  const by =
    mirrorLast === null || mirrorLast <= last ? '' : `, copied up to ${grouped(mirrorLast)}`;
  return `${status}${count}${by}${watched}`;
}

function reportedText({ mirror, gathers }: VerifyReport): string {
  if (mirror.reported === null) return '';
  return ` (the ${gathers === true ? 'stream' : 'mirror'} itself reports lag ${grouped(mirror.reported.lag)})`;
}

function foundText(found: Finding, isSample: boolean, ofKind: string): string {
  const { kind, count, first, last, ranges, subject } = found;
  const shown = (ranges ?? [{ first, last }]).slice(0, RANGES_SHOWN);
  const within = ranges === null && count < last - first + 1 ? 'within ' : '';
  const more = (ranges?.length ?? 0) - shown.length;
  const where = shown.map(groupedRange).join(', ');
  const rest = more > 0 ? ` and ${counted(more, 'more range')}, to ${grouped(last)}` : '';
  const least = isSample ? 'at least ' : '';
  const on = subject === null ? '' : `, ${count === 1 ? '' : 'all '}on ${subject}`;
  const parts = Object.entries(found.parts ?? {}).map(([part, times]) => `${part} of ${times}`);
  const meaning = ofKind + (parts.length === 0 ? '' : ` (${parts.join(', ')})`);
  return `${least}${grouped(count)} ${kind}: ${within}${where}${rest}${on}: ${meaning}`;
}

function objectTexts(objects: readonly ObjectFinding[]): string[] {
  const texts = objects.slice(0, OBJECTS_SHOWN).map(objectText);
  const more = objects.length - texts.length;
  return more > 0 ? [...texts, `and ${counted(more, 'more object')}`] : texts;
}

/** `"a.jpg" in PICTURES: 3 missing: its entry, chunks 2 and 3 of 8` */
function objectText(found: ObjectFinding): string {
  const { name, nuid, bucket, kind, count, entry, of } = found;
  const called = name === null ? `an unnamed object (${nuid ?? '?'})` : JSON.stringify(name);
  const parts = [...(entry ? ['its entry'] : []), ...chunkTexts(found)].join(', ');
  const whole = of !== null && count === of + 1 ? ', all of it' : '';
  return `${called} in ${bucket}: ${grouped(count)} ${kind}: ${parts}${whole}`;
}

function chunkTexts({ count, entry, chunks, of }: ObjectFinding): string[] {
  const number = entry ? count - 1 : count;
  if (number <= 0) return [];
  const outOf = of === null ? '' : ` of ${grouped(of)}`;
  if (chunks.length === 0) return [`${counted(number, 'chunk')}${outOf}`];
  return [`chunk${chunks.length === 1 ? '' : 's'} ${listed(chunks.map(grouped))}${outOf}`];
}

/** Uses a unit that leaves at most four digits before the point. */
export function sizeText(bytes: number): string {
  const units = ['KiB', 'MiB', 'GiB', 'TiB'];
  if (bytes < 1_024) return `${bytes} bytes`;
  let value = bytes / 1_024;
  let at = 0;
  for (; value >= 1_024 && at < units.length - 1; at++) value /= 1_024;
  return `${Math.round(value * 10) / 10} ${units[at]}`;
}
