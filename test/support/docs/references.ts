/** The references of commands, scenario keys and invariants, generated from their definitions. */
import { readdirSync, readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { newProgram } from '../../../src/cli/program.js';
import { INVARIANTS } from '../../../src/drivers/sim/invariants/list.js';
import { commandLine } from '../../../src/io/program.js';
import { streamsJsonSchema } from '../../../src/qualify/schema.js';
import { scenarioJsonSchema } from '../../../src/scenario/json-schema.js';
import type { Part, Table } from './tables.js';

const HELP_COLUMNS = 110;
const INVARIANTS_FOLDER = 'src/drivers/sim/invariants';

interface Schema {
  readonly description?: string;
  readonly enum?: readonly (string | number)[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

export function commandReference(): Part {
  const commands = listCommands(newProgram(), 'lockstep');
  const index = commands.map(
    ([name, command]) =>
      `- [${name}](#${name.replaceAll(' ', '-')}): ${command.summary() || command.description()}`,
  );
  const sections = commands.map(
    ([name, command]) => `## ${name}\n\n\`\`\`\n${renderHelp(command)}\`\`\``,
  );
  return {
    page: 'docs/commands.md',
    name: 'commands',
    text: [index.join('\n'), ...sections].join('\n\n'),
  };
}

function listCommands(command: Command, name: string): (readonly [string, Command])[] {
  if (command.commands.length === 0) return [[name, command]];
  return command
    .createHelp()
    .visibleCommands(command)
    .filter((child) => child.name() !== 'help')
    .flatMap((child) => listCommands(child, `${name} ${child.name()}`));
}

function renderHelp(command: Command): string {
  let text = '';
  command.configureOutput({
    writeOut: (part) => (text += part),
    getOutHelpWidth: () => HELP_COLUMNS,
  });
  command.outputHelp();
  return text.replaceAll(`  ${commandLine([])} `, '  lockstep ');
}

export function referenceTables(row: (...cells: readonly string[]) => string): readonly Table[] {
  const keys = listKeys(scenarioJsonSchema() as Schema, '');
  const keyTable = (name: string, isSim: boolean): Table => ({
    page: 'docs/scenario-keys.md',
    name,
    columns: ['key', 'description'],
    rows: keys
      .filter(([path]) => path.startsWith('sim.') === isSim)
      .map(([path, text]) => row(`\`${path}\``, text)),
  });
  return [
    keyTable('keys', false),
    keyTable('sim-keys', true),
    {
      page: 'docs/scenario-keys.md',
      name: 'stream-keys',
      columns: ['key', 'description'],
      rows: listKeys(streamsJsonSchema() as Schema, '').map(([path, text]) =>
        row(`\`${path}\``, text),
      ),
    },
    {
      page: 'docs/invariants.md',
      name: 'invariants',
      columns: ['property', 'what must hold, and the source of the rule'],
      rows: listInvariants().map(([property, text]) => row(`\`${property}\``, text)),
    },
  ];
}

/** Leaves out the keys of a fault, which have their own page. */
function listKeys(parent: Schema, prefix: string): (readonly [path: string, text: string])[] {
  return Object.entries(parent.properties ?? {}).flatMap(([key, schema]) => {
    const path = prefix + key;
    if (path === 'faults')
      return [[path, schema.description ?? 'a list of [faults](faults.md)'] as const];
    const facts = [
      schema.enum?.map((value) => `\`${value}\``).join(', '),
      schema.description,
      parent.required?.includes(key) ? '**required**' : undefined,
    ];
    const text = facts.filter((fact) => fact !== undefined).join('; ');
    const children = listKeys(schema.items ?? schema, schema.items ? `${path}[].` : `${path}.`);
    return [[path, text] as const, ...children];
  });
}

/** The description of an invariant is the first paragraph of the comment that begins its file. */
function listInvariants(): (readonly [property: string, text: string])[] {
  const sources = readdirSync(INVARIANTS_FOLDER).map((file) =>
    readFileSync(`${INVARIANTS_FOLDER}/${file}`, 'utf8'),
  );
  return INVARIANTS.map(({ property }) => property)
    .sort()
    .map((property) => {
      const definition = new RegExp(`\\bof\\w+\\(\\s*['"]${property}['"]`);
      const source = sources.find((text) => definition.test(text)) ?? '';
      const comment = /^\/\*\*(.*?)(?:\*\/|\n \*\n)/s.exec(source)?.[1];
      if (comment === undefined) throw new Error(`the invariant "${property}" has no description`);
      const text = comment.replaceAll(/\n \* */g, ' ').trim();
      return [property, text.replaceAll(/docs\/(\w+)\.md/g, '[$1]($1.md)')];
    });
}
