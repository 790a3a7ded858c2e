import { describe, expect, it } from 'vitest';
import { scenarioJsonSchema } from '../../../src/scenario/json-schema.js';

interface Part {
  readonly type?: string;
  readonly description?: string;
  readonly additionalProperties?: unknown;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Part>>;
  readonly items?: Part;
  readonly anyOf?: readonly Part[];
  readonly enum?: readonly unknown[];
}

const schema = scenarioJsonSchema() as Part & { readonly $schema: string };

function* mappings(part: Part, path: string): Iterable<[string, Part]> {
  if (part.properties !== undefined) yield [path, part];
  for (const [key, inner] of Object.entries(part.properties ?? {})) {
    yield* mappings(inner, `${path}.${key}`);
  }
  if (part.items !== undefined) yield* mappings(part.items, `${path}[]`);
  for (const inner of part.anyOf ?? []) yield* mappings(inner, path);
}

describe('schema: for editors', () => {
  it('required keys of the root', () => {
    expect(schema.$schema).toBe('https://json-schema.org/draft/2020-12/schema');
    expect(schema.required).toEqual(['version', 'name', 'origin']);
  });

  it('no mapping takes keys that are not known', () => {
    const all = [...mappings(schema, '')];
    expect(all.map(([path]) => path)).toEqual([
      '',
      '.log',
      '.origin',
      '.origin.synthetic',
      '.origin.synthetic.gaps[]',
      '.origin.natsGaps',
      '.origin.nats',
      '.origin.module',
      '.mirror',
      '.faults[]',
      '.faults[].when',
      '.faults[].when.appended',
      '.sim',
      ...['.sim.conditions', '.sim.conditions.peers'],
      ...['.sim.conditions.origin', '.sim.conditions.control'],
      ...['', '.peers', '.origin', '.control'].map((part) => `.sim.healedTo${part}`),
      ...['.sim.tuning', '.sim.tuning.limits', '.sim.tuning.window', '.sim.tuning.journal'],
      ...['.sim.load', '.sim.load.burst', '.sim.fates[]', '.sim.found'],
      '.expect',
      '.expect.stallAtMost',
      '.expect.state',
    ]);
    expect(all.filter(([, part]) => part.additionalProperties !== false)).toEqual([]);
  });

  it('patterns hold nothing that only some regex engines know, as Python does not know \\p', () => {
    const patterns = JSON.stringify(schema).match(/(?<="pattern":)"(?:[^"\\]|\\.)*"/g)!;
    expect(patterns.length).toBeGreaterThan(0);
    expect(patterns.filter((text) => /\\[pP]|\(\?</.test(text))).toEqual([]);
  });

  it('every field of a fault has a description or lists its values', () => {
    const { properties } = schema.properties!['faults']!.items!;
    const silent = Object.entries(properties!).filter(([, part]) => part.description === undefined);
    expect(silent.map(([name]) => name)).toEqual([]);
  });
});
