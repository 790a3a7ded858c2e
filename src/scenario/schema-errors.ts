/** Turns the schema's issues into one line: path, value, what was expected, and a suggestion. */
import type * as z from 'zod';
import { LockstepError } from '../base/errors.js';
import { plain } from '../base/one-line.js';
import { scenarioSchema } from './schema.js';
import { nearest, nearestOrAll, refusal } from '../io/usage-errors.js';

type Issue = z.core.$ZodIssue;

const FAULT_KEYS = "; lockstep's docs/faults.md has the faults and their keys";
const TYPES: Readonly<Record<string, string>> = {
  object: 'a mapping',
  array: 'a list',
  string: 'text',
  number: 'a number',
  boolean: 'true or false',
};

/** Reports the first issue. An unknown key comes first, since a missing key may be its result. */
export function issueError(
  issues: readonly Issue[],
  raw: unknown,
  schema: z.core.$ZodType = scenarioSchema,
): LockstepError {
  const flat = issues.map(innermost);
  const issue = flat.find(({ code }) => code === 'unrecognized_keys') ?? flat[0]!;
  const path = pathText(issue.path);
  if (issue.code !== 'unrecognized_keys') {
    const found = issue.path.reduce(memberOf, raw);
    return refusal(path, found, expectation(issue, found));
  }
  const [key = ''] = issue.keys;
  const known = knownKeys(schema, issue.path);
  const meant = decimalComma(key, issue.path.reduce(memberOf, raw)) ?? hintAt(key, known);
  const isFault = issue.path.length === 2 && issue.path[0] === 'faults';
  const expected = `a known key${meant === '' && isFault ? FAULT_KEYS : meant}`;
  const { message } = refusal(path, key, expected);
  const where = path === '' ? plain(key) : `${path}.${plain(key)}`;
  return new LockstepError('usage', message, { where, expected });
}

/** A stream and a consumer have the server's keys one level down. */
function hintAt(key: string, known: readonly string[]): string {
  return known.includes('config') && known.includes('info')
    ? nearest(key, known) || "; write the server's own keys under config"
    : nearestOrAll(key, known);
}

/** Between braces a comma ends a value, so `at: 0,3s` has the value 0 and then the key `3s`. */
function decimalComma(key: string, around: unknown): string | null {
  const entries = Object.entries(around ?? {});
  const [name = '', whole] = entries[entries.findIndex(([each]) => each === key) - 1] ?? [];
  const isRest = /^\d+[a-z]+$/i.test(key) && typeof whole === 'number';
  return isRest ? `; did you mean ${plain(name)}: ${whole}.${key}?` : null;
}

/**
 * For a union, the issue of the branch that was meant: its own type fits, and something in it does
 * not.
 */
function innermost(issue: Issue): Issue {
  if (issue.code !== 'invalid_union') return issue;
  const [meant] = issue.errors.find(([first]) => first !== undefined && !isOfType(first)) ?? [];
  return meant === undefined ? issue : { ...meant, path: [...issue.path, ...meant.path] };
}

/** Whether the value as a whole has another type, or is another word. */
function isOfType({ code, path }: Issue): boolean {
  return path.length === 0 && (code === 'invalid_type' || code === 'invalid_value');
}

function expectation(issue: Issue, found: unknown): string {
  switch (issue.code) {
    case 'invalid_type':
      if (issue.expected === 'boolean' && (found === 'true' || found === 'false'))
        return `${found} without quotes`;
      return ownText(issue) ?? TYPES[issue.expected] ?? `a ${issue.expected}`;
    case 'invalid_value': {
      const words = issue.values.map(String);
      const [only] = issue.values;
      if (typeof only === 'number' && found === String(only))
        return `the number ${only}: no quotes`;
      if (only === true && found === 'true') return 'true without quotes';
      const meant = typeof found === 'string' ? nearest(found, words) : '';
      return `${words.length > 1 ? 'one of ' : ''}${words.join(', ')}${meant}`;
    }
    case 'invalid_union':
      return ownText(issue) ?? branches(issue.errors, found).join(' or ');
    case 'too_small':
      if (issue.origin === 'number') return issue.message;
      if (issue.origin === 'array') return 'a list of at least one';
      return issue.message.startsWith('Too small') ? 'text of at least one letter' : issue.message;
    case 'too_big':
      return issue.message;
    case 'invalid_format':
      return issue.message.startsWith('Invalid') ? 'text in one line' : issue.message;
    default:
      return `what belongs there (${plain(issue.message)})`;
  }
}

/** The schema's own message, used where the type alone would say too little. */
function ownText({ message }: Issue): string | null {
  return message.startsWith('Invalid input') ? null : message;
}

function branches(errors: readonly (readonly Issue[])[], found: unknown): string[] {
  return errors.flatMap(([first]) => (first === undefined ? [] : [expectation(first, found)]));
}

function pathText(path: readonly PropertyKey[]): string {
  return path.reduce<string>((text, part) => {
    if (typeof part === 'number') return `${text}[${part}]`;
    return text === '' ? String(part) : `${text}.${String(part)}`;
  }, '');
}

function memberOf(value: unknown, part: PropertyKey): unknown {
  if (typeof value !== 'object' || value === null) return undefined;
  return Object.hasOwn(value, part) ? (value as Record<PropertyKey, unknown>)[part] : undefined;
}

/** The parts of a schema that this file reads. */
interface SchemaPart {
  readonly shape?: Readonly<Record<PropertyKey, SchemaPart>>;
  readonly element?: SchemaPart;
  readonly options?: readonly SchemaPart[];
  unwrap?(): SchemaPart;
}

function ownPart(shape: SchemaPart['shape'], step: PropertyKey): SchemaPart | undefined {
  return shape !== undefined && Object.hasOwn(shape, step) ? shape[step] : undefined;
}

/** The keys that a schema allows at a path. */
function knownKeys(schema: z.core.$ZodType, path: readonly PropertyKey[]): string[] {
  let part: SchemaPart | undefined = schema as unknown as SchemaPart;
  for (const step of path) {
    const list: SchemaPart | undefined =
      part?.options?.find(({ element }) => element !== undefined) ?? part;
    part = typeof step === 'number' ? list?.element : ownPart(part?.shape, step);
    // Takes the inside of an optional part, and the mapping of a union. A list is kept: it would
    // unwrap to its elements.
    while (part?.unwrap !== undefined && part.element === undefined) part = part.unwrap();
    part = part?.options?.find(({ shape }) => shape !== undefined) ?? part;
  }
  return Object.keys(part?.shape ?? {});
}
