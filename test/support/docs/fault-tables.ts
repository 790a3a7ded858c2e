/** The tables of docs/faults.md: every kind of fault, and which drivers can play it. */
import { cannotOnServers, PLAYED } from '../../../src/drivers/nats/unsupported.js';
import { type KindFacts, FAULT_KINDS, factsOf } from '../../../src/scenario/faults/catalog.js';
import { MOMENTS } from '../../../src/scenario/faults/failpoints.js';
import type { FaultAction, FaultKind } from '../../../src/scenario/types.js';
import { threadsDriver } from '../../../src/drivers/threads/driver.js';
import { planOf } from '../scenario/plans.js';
import type { Table } from './tables.js';

const PAGE = 'docs/faults.md';
/** What makes no kind impossible by its parameters. */
const ANY = { to: 5, range: { first: 1, last: 2 }, between: 'peers' };
const TARGETS = { leader: 'leading', member: 'member' } as const;

type Strikes = KindFacts['strikes'];

export function faultTables(row: (...cells: readonly string[]) => string): readonly Table[] {
  const of = (...strikes: readonly Strikes[]): FaultKind[] =>
    FAULT_KINDS.filter((kind) => strikes.includes(factsOf(kind).strikes));
  const rows = (kinds: readonly FaultKind[]): string[] =>
    kinds.map((kind) => row(`\`${kind}\``, parametersOf(kind), factsOf(kind).about));
  const columns = ['kind', 'parameters', 'what it does'];
  return [
    {
      page: PAGE,
      name: 'members',
      columns: ['kind', 'target', 'parameters', 'what it does', 'threads'],
      rows: of('leader', 'member').map((kind) => {
        const { strikes, about } = factsOf(kind);
        const target = TARGETS[strikes as keyof typeof TARGETS];
        return row(`\`${kind}\``, target, parametersOf(kind), about, onThreads(kind));
      }),
    },
    {
      page: PAGE,
      name: 'membership',
      columns: ['kind', 'what it does'],
      rows: of('membership').map((kind) => row(`\`${kind}\``, factsOf(kind).about)),
    },
    { page: PAGE, name: 'links', columns, rows: rows(of('links')) },
    { page: PAGE, name: 'origin', columns, rows: rows(of('origin')) },
    { page: PAGE, name: 'whole', columns, rows: rows(of('all', 'meta')) },
    {
      page: PAGE,
      name: 'moments',
      columns: ['moment', 'what the member has just done'],
      rows: Object.entries(MOMENTS).map(([name, about]) => row(`\`${name}\``, about)),
    },
    {
      page: PAGE,
      name: 'servers',
      columns: ['kind', 'on nats'],
      rows: FAULT_KINDS.map((kind) => row(`\`${kind}\``, onServers(kind))),
    },
  ];
}

function parametersOf(kind: FaultKind): string {
  const { takes = {} } = factsOf(kind);
  return Object.entries(takes)
    .map(([name, said]) => (said === '' ? `\`${name}\`` : `\`${name}\`: ${said}`))
    .join('; ');
}

function onThreads(kind: FaultKind): string {
  const why = (more: object): string | null =>
    threadsDriver.cannot({ kind, ...more } as FaultAction, planOf({}));
  const never = why({});
  if (never !== null) return never;
  const returns = 'restartAfter' in (factsOf(kind).takes ?? {});
  return returns && why({ restartMs: 1 }) !== null ? 'yes, to stay down' : 'yes';
}

function onServers(kind: FaultKind): string {
  const why = cannotOnServers({ ...ANY, kind } as unknown as FaultAction, planOf({}), 'ours');
  return why ?? `yes: ${PLAYED[kind]}`;
}
