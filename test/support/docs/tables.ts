/** What is made from the code in the manual, tables and examples, and where each of them stands. */
import { readFileSync } from 'node:fs';
import { ERRORS } from '../../../src/base/errors.js';
import { PHASES } from '../../../src/base/coverage-cells.js';
import { FAULTS } from '../../../src/kit/service/search/faults.js';
import { assumptionRows } from './assumptions.js';
import { calibrationTable } from './calibration-table.js';
import { eventTables } from './event-tables.js';
import { faultTables } from './fault-tables.js';
import { figureParts, figureTables } from './figure-tables.js';
import { commandReference, referenceTables } from './references.js';
import { serverBugs } from './server-bugs.js';

export interface Part {
  readonly page: string;
  /** It stands between `<!-- name -->` and `<!-- /name -->`. */
  readonly name: string;
  readonly text: string;
}

export interface Table extends Omit<Part, 'text'> {
  readonly columns: readonly string[];
  readonly rows: readonly string[];
}

const RETRY = { never: 'no', later: 'later', elsewhere: 'at another replica' } as const;

const TABLES: readonly Table[] = [
  {
    page: 'docs/errors.md',
    name: 'errors',
    columns: ['code', 'meaning', 'does a retry help?', 'is the outcome known?'],
    rows: Object.entries(ERRORS).map(([code, { meaning, retry, outcomeKnown }]) =>
      row(`\`${code}\``, meaning, RETRY[retry], outcomeKnown ? 'yes' : 'no'),
    ),
  },
  {
    page: 'docs/simulator.md',
    name: 'phases',
    columns: ['role', 'phases; the first one that applies counts'],
    rows: Object.entries(PHASES).map(([role, phases]) =>
      row(`\`${role}\``, phases.map((phase) => `\`${phase}\``).join(', ')),
    ),
  },
  {
    page: 'docs/assumptions.md',
    name: 'assumptions',
    columns: ['about', 'assumed', 'source'],
    rows: assumptionRows().map((cells) => row(...cells)),
  },
  {
    page: 'docs/search.md',
    name: 'search faults',
    columns: ['fault', 'what happens', 'its proof', 'a bug that it finds'],
    rows: Object.entries(FAULTS).map(([name, { happens, shows, finds }]) =>
      row(`\`${name}\``, happens, shows, finds),
    ),
  },
  ...faultTables(row),
  ...referenceTables(row),
  ...eventTables(row),
  ...figureTables(row),
  calibrationTable(row),
];

/** Examples that a page shows as they are. */
const EXAMPLES = [
  ['README.md', 'mid-skip.test.ts'],
  ['README.md', 'project/lockstep-service.test.ts'],
  ['docs/testing.md', 'mid-skip.test.ts'],
  ['docs/testing.md', 'refused-skips.test.ts'],
  ['docs/service.md', 'checkout.test.ts'],
  ['docs/service.md', 'outbox.test.ts'],
  ['docs/library.md', 'step-down.js'],
  ['docs/library.md', 'throughput.bench.ts'],
] as const;

export const PARTS: readonly Part[] = [
  ...TABLES.map(({ page, name, columns, rows }) => {
    const lines = [row(...columns), row(...columns.map(() => '---')), ...rows];
    return { page, name, text: lines.join('\n') };
  }),
  ...figureParts(),
  commandReference(),
  serverBugs(),
  ...EXAMPLES.map(([page, file]) => {
    const code = readFileSync(`examples/${file}`, 'utf8');
    const words = file.split('.');
    return { page, name: words[0]!, text: `\`\`\`${words.at(-1)!}\n${code}\`\`\`` };
  }),
];

/** The page with the part in its place. */
export function withPart(page: string, { name, text, ...part }: Part): string {
  const [begin, end] = [`<!-- ${name} -->\n`, `<!-- /${name} -->`];
  const from = page.indexOf(begin);
  const to = page.indexOf(end);
  if (from < 0 || to < from) throw new Error(`${part.page}: no place for ${name}`);
  return `${page.slice(0, from + begin.length)}\n${text}\n\n${page.slice(to)}`;
}

function row(...cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`;
}
