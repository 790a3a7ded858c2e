/** The tables of docs/faults.md: every kind of fault, and which drivers can play it. */
import { effectOf } from '../../../src/drivers/nats/effects.js';
import { type KindFacts, FAULT_KINDS, factsOf } from '../../../src/scenario/faults/catalog.js';
import { MOMENTS } from '../../../src/scenario/faults/failpoints.js';
import type { FaultKind } from '../../../src/scenario/types.js';
import { whyReserved } from '../../../src/run/faults/effect-table.js';
import type { Table } from './tables.js';

const PAGE = 'docs/faults.md';
const DRIVERS = ['sim', 'threads', 'nats'] as const;
const TARGETS = { leader: 'leading', member: 'member' } as const;

type Strikes = KindFacts['strikes'];

export function faultTables(row: (...cells: readonly string[]) => string): readonly Table[] {
  const of = (...strikes: readonly Strikes[]): FaultKind[] =>
    FAULT_KINDS.filter((kind) => strikes.includes(factsOf(kind).strikes));
  const rows = (kinds: readonly FaultKind[]): string[] =>
    kinds.map((kind) =>
      row(`\`${kind}\``, parametersOf(kind), factsOf(kind).about, ...support(kind)),
    );
  const columns = ['kind', 'parameters', 'what it does', ...DRIVERS];
  return [
    {
      page: PAGE,
      name: 'members',
      columns: ['kind', 'target', 'parameters', 'what it does', ...DRIVERS],
      rows: of('leader', 'member').map((kind) => {
        const { strikes, about } = factsOf(kind);
        const target = TARGETS[strikes as keyof typeof TARGETS];
        return row(`\`${kind}\``, target, parametersOf(kind), about, ...support(kind));
      }),
    },
    {
      page: PAGE,
      name: 'membership',
      columns: ['kind', 'what it does', ...DRIVERS],
      rows: of('membership').map((kind) =>
        row(`\`${kind}\``, factsOf(kind).about, ...support(kind)),
      ),
    },
    { page: PAGE, name: 'links', columns, rows: rows(of('links')) },
    { page: PAGE, name: 'origin', columns, rows: rows(of('origin')) },
    { page: PAGE, name: 'whole', columns, rows: rows(of('all', 'meta')) },
    {
      page: PAGE,
      name: 'moments',
      columns: ['moment', 'when it is reached'],
      rows: Object.entries(MOMENTS).map(([name, about]) => row(`\`${name}\``, about)),
    },
  ];
}

function parametersOf(kind: FaultKind): string {
  const { takes = {} } = factsOf(kind);
  return Object.entries(takes)
    .map(([name, said]) => (said === '' ? `\`${name}\`` : `\`${name}\`: ${said}`))
    .join('; ');
}

function support(kind: FaultKind): string[] {
  return DRIVERS.map((driver) => {
    if (whyReserved(kind, driver) !== null) return 'No';
    if (driver !== 'nats') return 'Yes';
    const effect = effectOf(kind);
    return typeof effect === 'string' ? `No: ${effect}.` : `Yes. ${effect.how}`;
  });
}
