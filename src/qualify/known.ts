/** Recognises the findings that look like a bug of docs/server-bugs.md. They still count. */
import { isAtLeast } from '../nats/version.js';
import type { FaultKind } from '../scenario/types.js';
import { STARTED_EMPTY } from './backlog.js';
import { FULL_REFUSAL } from './config.js';
import { EVERYWHERE, UNMARKED } from './differences.js';
import type { Finding } from './findings.js';
import { CATCH_UP_RETRY, SEQUENCE_MISMATCH } from './log-signs.js';
import { AFTER_A_CONFLICT, IN_PROCESS, REFUSED_IDS } from './workloads/message-ids.js';
import { PUSHED_OUT } from './workloads/rules.js';

type Likeness = Pick<
  Finding,
  'symptom' | 'traits' | 'consumer' | 'parts' | 'workloads' | 'metBy' | 'text'
>;

interface KnownBug {
  readonly title: string;
  /** It is looked for from the first of these versions on, and before the second. */
  readonly since?: Parameters<typeof isAtLeast>[1];
  readonly before?: Parameters<typeof isAtLeast>[1];
  /** It takes one of these faults. Default: none. */
  readonly needs?: readonly FaultKind[];
  readonly isLike: (finding: Likeness) => boolean;
}

const LEADERLESS = 'temporarily unavailable (10008)';
const CRASHES: readonly FaultKind[] = ['kill', 'killAll', 'wipe', 'truncate'];
/** These can leave a stream with two leaders. */
const CUTS: readonly FaultKind[] = ['partition', 'freeze'];

const KNOWN: readonly KnownBug[] = [
  {
    title: 'A mirror that was full shifts its sequences',
    isLike: (finding) =>
      stopsMirror(finding, 'discard: new') ||
      (finding.traits === 'mirror, scaled, discard: new' && finding.text.endsWith(LEADERLESS)),
  },
  {
    title: 'A filtered mirror stops after a refused skip',
    before: [2, 14, 1],
    isLike: (finding) => stopsMirror(finding, 'max_msg_size'),
  },
  {
    title: 'A mirror stops when it scales up',
    before: [2, 15, 4],
    isLike: ({ symptom, traits }) => symptom === 'stuck' && traits.startsWith('mirror, scaled'),
  },
  {
    title: 'A stream with sources stops when it scales up',
    isLike: ({ symptom, traits }) => symptom === 'stuck' && traits === 'sources, scaled',
  },
  {
    title: 'A former leader drops its uncommitted entries one at a time',
    isLike: ({ text }) => text.includes(CATCH_UP_RETRY),
  },
  {
    title: 'The followers of a mirror miss what its leader skips',
    isLike: ({ symptom, traits, consumer, text }) =>
      traits === 'mirror, replicated' &&
      consumer === null &&
      (symptom === 'behind' || text.endsWith(LEADERLESS) || text.includes(SEQUENCE_MISMATCH)),
  },
  {
    title: 'A refused compare-and-set is stored',
    needs: CUTS,
    isLike: ({ traits, parts = [] }) =>
      (parts.includes('conflicts') && !traits.includes('1 replica')) ||
      parts.includes('copied conflicts'),
  },
  {
    title: 'A full stream stores what it refused',
    needs: CUTS,
    isLike: ({ traits, parts = [], text }) =>
      parts.includes('refusals') && FULL_REFUSAL.test(text) && !traits.includes('1 replica'),
  },
  {
    title: 'A purge of one subject makes a consumer forget a message',
    isLike: (finding) =>
      finding.symptom === 'skipped' &&
      finding.parts?.includes('redeliveries') === true &&
      purges(finding),
  },
  {
    title: 'A purge of one subject makes a consumer forget acknowledgements',
    isLike: (finding) => finding.parts?.includes('confirmed messages') === true && purges(finding),
  },
  {
    title: 'A crash brings back a message of a purged subject',
    needs: CRASHES,
    isLike: ({ symptom, parts = [] }) => symptom === 'revived' && parts.includes(PUSHED_OUT),
  },
  {
    title: 'An erased message makes a stream forget its message ids',
    needs: CRASHES,
    isLike: ({ parts = [], workloads = [] }) =>
      parts.includes('message ids') && workloads.includes('deletes'),
  },
  {
    title: 'A delete marker removes a newer message',
    isLike: ({ symptom, traits, parts = [] }) =>
      symptom === 'lost' &&
      parts.includes(EVERYWHERE) &&
      !parts.includes(UNMARKED) &&
      /(replicated|scaled), delete markers$/.test(traits),
  },
  {
    title: 'A killed replica keeps expired messages of a stream with markers',
    needs: CRASHES,
    isLike: ({ symptom, traits, parts = [] }) =>
      symptom === 'lingering' &&
      parts.includes('replicas') &&
      traits.endsWith('replicated, delete markers'),
  },
  {
    title: 'An empty replica of an interest stream skips its backlog',
    isLike: ({ traits, text }) =>
      text.includes(STARTED_EMPTY) && traits.startsWith('interest stream'),
  },
  {
    title: 'An interest stream drops a message while it scales down',
    needs: CRASHES,
    isLike: ({ symptom, traits }) => symptom === 'lost' && traits === 'interest stream, scaled',
  },
  {
    title: 'Several compare-and-sets win',
    before: [2, 9, 21],
    isLike: ({ symptom, traits }) => symptom === 'overwritten' && !traits.includes('1 replica'),
  },
  {
    title: 'A message that was never stored is called a duplicate',
    since: [2, 10, 14],
    before: [2, 11],
    isLike: ({ symptom, traits, parts = [] }) =>
      symptom === 'lost' &&
      (parts.includes('duplicates') || parts.includes('new messages')) &&
      !traits.includes('1 replica'),
  },
  {
    title: 'A refused compare-and-set uses up its message id',
    since: [2, 11],
    before: [2, 12],
    isLike: ({ text, parts = [] }) =>
      parts.includes(REFUSED_IDS) || (text.includes(AFTER_A_CONFLICT) && text.includes(IN_PROCESS)),
  },
  {
    title: 'A consumer waits for deleted messages',
    before: [2, 14],
    isLike: (finding) =>
      finding.symptom === 'undelivered' && finding.text.includes(': 0 waiting') && purges(finding),
  },
  {
    title: 'An update and a restart delete consumers',
    since: [2, 12, 5],
    before: [2, 12, 6],
    isLike: ({ symptom, consumer }) =>
      (symptom === 'vanished' || symptom === 'behind') && consumer !== null,
  },
];

/** The title of the bug; null: none of this version is like it. */
export function knownBugOf(finding: Likeness, version: string): string | null {
  const isIn = ({ since = [0, 0], before }: KnownBug): boolean =>
    isAtLeast(version, since) && !(before !== undefined && isAtLeast(version, before));
  const hasCause = ({ needs }: KnownBug): boolean =>
    needs?.some((kind) => finding.metBy?.includes(kind) ?? true) ?? true;
  return KNOWN.find((bug) => isIn(bug) && hasCause(bug) && bug.isLike(finding))?.title ?? null;
}

export function likenessText(title: string): string {
  return `it looks like "${title}" in docs/server-bugs.md`;
}

function purges({ workloads = [] }: Likeness): boolean {
  return workloads.includes('deletes') || workloads.includes('rollups');
}

/** A mirror that was scaled had one replica for a time. */
function stopsMirror({ symptom, traits }: Likeness, limit: string): boolean {
  const hadOne = ['1 replica', 'scaled'].some((size) => traits === `mirror, ${size}, ${limit}`);
  return (symptom === 'stuck' || symptom === 'shifted') && hadOne;
}
