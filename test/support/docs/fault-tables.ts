/** The tables of docs/faults.md: every kind of fault, and which drivers support it. */
import { effectOf } from '../../../src/testbed/effects.js';
import { type KindFacts, FAULT_KINDS, factsOf } from '../../../src/scenario/faults/catalog.js';
import { MOMENTS } from '../../../src/scenario/faults/failpoints.js';
import type { FaultKind } from '../../../src/scenario/types.js';
import { whyReserved } from '../../../src/run/faults/effect-table.js';
import type { Table } from './tables.js';

const PAGE = 'docs/faults.md';
const DRIVERS = ['sim', 'threads', 'nats'] as const;
const TARGETS: Readonly<Record<KindFacts['strikes'], string>> = {
  leader: '[leader](#replicas)',
  member: '[replica](#replicas)',
  membership: '[membership](#membership)',
  links: '[links](#links)',
  origin: '[origin](#the-origin)',
  all: 'cluster',
  meta: 'cluster',
  streams: '[streams](streams.md#faults)',
  consumer: '[consumer](streams.md#consumers)',
};

export function faultTables(row: (...cells: readonly string[]) => string): readonly Table[] {
  return [
    {
      page: PAGE,
      name: 'kinds',
      columns: ['kind', 'target', 'parameters', 'effect', ...DRIVERS],
      rows: FAULT_KINDS.map((kind) => {
        const { strikes, about } = factsOf(kind);
        return row(`\`${kind}\``, TARGETS[strikes], parametersOf(kind), about, ...support(kind));
      }),
    },
    {
      page: PAGE,
      name: 'moments',
      columns: ['failpoint', 'when it is reached'],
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
