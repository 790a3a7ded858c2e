/**
 * The JSON Schema of scenario files (draft 2020-12), for editors and other programs. It refuses
 * what the program refuses, as far as a schema can. It cannot check the ids of other faults, the
 * order of two numbers, or files. Its patterns mean the same in every engine.
 */
import * as z from 'zod';
import type { Json } from '../base/json.js';
import { RECORD_BYTES_MAX, SEQ_MAX } from '../base/limits.js';
import { WRITTEN } from '../base/units.js';
import { FAULT_KINDS, factsOf } from './faults/catalog.js';
import { PARAMETERS } from './faults/fault-fields.js';
import { scenarioSchema } from './schema.js';
import type { FaultKind } from './types.js';

const SLOT = 'r[1-9]';
const MEMBER = `(?:leader|follower(?::lagging|:ahead)?|any|${SLOT})`;
const SIDE = `${SLOT}(?:[+]${SLOT})*`;
const LINKS = [
  `(?:isolate|from|to|bridge|spurs):${MEMBER}`,
  `(?:from|to):${SLOT}(?:[+]${SLOT})+`,
  'minority:with(?:out)?-leader',
  'ring|bridge|spurs|all',
  `${SIDE}(?:/${SIDE})+`,
].join('|');
/** Any number but 0. */
const SOME = '(?=[^eE]*[1-9])';
const { count: COUNT, duration: DURATION, size: SIZE, chance: CHANCE, factor: FACTOR } = WRITTEN;
const WORD = '[^\\u0000- \\u007f-\\u00a0.*>]+';

/** Matches a whole text: in some engines `$` also matches before a last line feed. */
function text(pattern: string): Json {
  return { type: 'string', pattern: `^(?:${pattern})$(?!\\n)` };
}

function whole(minimum: number, maximum = SEQ_MAX): Json {
  const written = text(`${minimum > 0 ? SOME : ''}${COUNT}`);
  return { anyOf: [{ type: 'integer', minimum, maximum }, written] };
}

function fraction(bounds: Json, pattern: string): Json {
  return { anyOf: [{ type: 'number', ...bounds }, text(pattern)] };
}

function sequences(minimum: number, pattern: string): Json {
  return { anyOf: [{ type: 'integer', minimum, maximum: SEQ_MAX }, text(pattern)] };
}

const positive = text(`${SOME}${DURATION}`);
const durations = text(`${DURATION}(?:[.][.]${DURATION})?`);
const rate = whole(1, 1e9);
const size = {
  anyOf: [{ type: 'integer', minimum: 0, maximum: RECORD_BYTES_MAX / 2 }, text(SIZE)],
};
const chance = fraction({ minimum: 0, maximum: 1 }, CHANCE);
const sides = {
  type: 'array',
  minItems: 2,
  items: { type: 'array', minItems: 1, items: text(SLOT) },
};
const prefix = text(`${WORD}(?:[.]${WORD})*[.]?`);

const FAULT_FIELDS: Readonly<Record<string, Json>> = {
  ...Object.fromEntries(FAULT_KINDS.flatMap((kind) => [...targetOf(kind), ...countOf(kind)])),
  originDelete: sequences(1, `(?:next:)?${SOME}${COUNT}|${SOME}${COUNT}[.][.]${SOME}${COUNT}`),
  originPurge: sequences(2, `(?:next:)?${SOME}${COUNT}`),
  addReplica: text(`next|${SLOT}`),
  removeReplica: text(`down|${MEMBER}`),
  replace: text(`down|${MEMBER}`),
  to: text(`best|none|${SLOT}`),
  for: positive,
  by: positive,
  restartAfter: positive,
  within: positive,
  at: durations,
  every: durations,
  latency: durations,
  delay: text(DURATION),
  entries: whole(0),
  times: whole(1),
  repeat: whole(2, 1_000),
  loss: chance,
  duplicate: chance,
  reorder: chance,
  rate: fraction({ exclusiveMinimum: 0, maximum: 1 }, `${SOME}${CHANCE}`),
  factor: fraction({ minimum: 0.1, maximum: 10 }, `${SOME}${FACTOR}`),
  'when.skipped': whole(1),
  'when.applied': whole(1),
  'when.term': whole(1),
  'when.appended.on': whole(1, 7),
  'when.appended.of': whole(1, 7),
};

/** Stricter schemas than the generated ones, by the path of the field. */
const FIELDS: Readonly<Record<string, Json>> = {
  seed: whole(0),
  replicas: whole(1, 9),
  'sim.healAfter': positive,
  'sim.restAfter': text(DURATION),
  timeScale: { anyOf: [{ type: 'number', minimum: 0.001, maximum: 10 }, { const: 'upstream' }] },
  timeLimit: positive,
  'log.keep': { anyOf: [{ type: 'integer', minimum: 0 }, text(SIZE)] },
  'origin.synthetic.messages': whole(1, 1e9),
  'origin.synthetic.size': size,
  'origin.synthetic.rate': rate,
  'origin.synthetic.gaps[].after': whole(0),
  'origin.synthetic.gaps[].count': whole(1),
  'origin.natsGaps.size': size,
  'origin.natsGaps.rate': rate,
  'origin.module.rate': rate,
  'origin.nats.stream': text('[^\\u0000- \\u007f-\\u00a0.*>/\\\\]+'),
  'origin.nats.jsDomain': text(WORD),
  'origin.nats.jsApiPrefix': prefix,
  'origin.nats.inboxPrefix': prefix,
  'origin.nats.timeout': positive,
  'expect.state.first': whole(1),
  'expect.state.last': whole(1),
  'expect.state.messages': whole(1),
  'expect.state.deleted': whole(0),
  ...Object.fromEntries(
    Object.entries(FAULT_FIELDS).map(([key, field]) => [`faults[].${key}`, field]),
  ),
};
/** Whether the field at a path of a scenario, such as `faults[2].times`, is a whole number. */
export function takesWhole(path: string): boolean {
  const field = FIELDS[path.replaceAll(/\[\d+\]/g, '[]')];
  return (field?.['anyOf'] as readonly Json[] | undefined)?.[0]?.['type'] === 'integer';
}

const ONE_KEY = { minProperties: 1, maxProperties: 1 };

export function scenarioJsonSchema(): unknown {
  const schema = z.toJSONSchema(scenarioSchema) as Json;
  for (const [path, field] of Object.entries(FIELDS)) replace(partAt(schema, path), field);
  const stall = partAt(schema, 'expect.stallAtMost');
  const [, each] = stall['anyOf'] as [Json, { properties: Record<string, Json> }];
  const one = text(DURATION);
  each.properties = { threads: one, sim: one, nats: one };
  Object.assign(stall, { anyOf: [one, each] });
  Object.assign(partAt(schema, 'origin'), ONE_KEY);
  Object.assign(partAt(schema, 'faults[].when'), ONE_KEY);
  Object.assign(partAt(schema, 'faults[]'), { allOf: faultRules() });
  return { ...schema, allOf: [oddReplicas(), ...[1, 3, 5, 7].map(fittingReplicas)] };
}

/** Only a run that is healed may have an even number of replicas. */
function oddReplicas(): Json {
  const healed = {
    required: ['sim'],
    properties: { sim: { type: 'object', required: ['healAfter'] } },
  };
  const replicas = { enum: [1, 3, 5, 7, '1', '3', '5', '7'] };
  return { if: { not: healed }, then: { properties: { replicas } } };
}

function targetOf(kind: FaultKind): [string, Json][] {
  const { strikes } = factsOf(kind);
  if (strikes === 'leader') return [[kind, text(`leader|${SLOT}`)]];
  if (strikes === 'member') return [[kind, text(MEMBER)]];
  return strikes === 'links' ? [[kind, { anyOf: [text(LINKS), sides] }]] : [];
}

function countOf(kind: FaultKind): [string, Json][] {
  const { bounds } = factsOf(kind);
  return bounds ? [[kind, whole(bounds.min, bounds.max)]] : [];
}

/** Rules between the keys of one fault. */
function faultRules(): Json[] {
  const takers = (key: string): string[] =>
    FAULT_KINDS.filter((kind) => key in (factsOf(kind).takes ?? {}));
  const doses = takers('times');
  return [
    { oneOf: FAULT_KINDS.map((kind) => ({ required: [kind] })) },
    { oneOf: [{ required: ['after'] }, { anyOf: [{ required: ['at'] }, { required: ['when'] }] }] },
    {
      if: { required: ['at', 'when'] },
      then: { properties: { when: { type: 'object', required: ['moment'] } } },
    },
    ...Object.keys(PARAMETERS).map((key) => needs([key], takers(key))),
    ...doses.map((kind) => needs([kind, 'for'], ['rate'])),
    needs(['repeat'], ['every']),
    needs(['every'], ['repeat']),
    needs(['delay'], ['after']),
    needs(['within'], ['when']),
    ...FAULT_KINDS.flatMap((kind) => {
      const { takesOneOf } = factsOf(kind);
      return takesOneOf ? [needs([kind], takesOneOf)] : [];
    }),
    { not: { required: ['rate', 'times'] } },
  ];
}

/** If all of `keys` are present, one of `others` must be, too. */
function needs(keys: readonly string[], others: readonly string[]): Json {
  return { if: { required: keys }, then: { anyOf: others.map((key) => ({ required: [key] })) } };
}

/** A cluster of this size has no higher slots, and some shapes of a network need more members. */
function fittingReplicas(replicas: number): Json {
  const shapes = replicas === 1 ? '|^ring$|^spurs|^bridge' : replicas === 3 ? '|^ring$|^spurs' : '';
  const absent = { not: { type: 'string', pattern: `r[${replicas + 1}-9]${shapes}` } };
  const kinds = FAULT_KINDS.filter((kind) => targetOf(kind).length > 0);
  const properties = Object.fromEntries([...kinds, 'to'].map((key) => [key, absent]));
  const given = { properties: { replicas: { enum: [replicas, String(replicas)] } } };
  return {
    if: replicas === 3 ? given : { ...given, required: ['replicas'] },
    then: {
      properties: { faults: { type: 'array', items: { type: 'object', properties } } },
    },
  };
}

/** The part of the schema at a path such as `faults[].when.term`. */
function partAt(schema: Json, path: string): Record<string, unknown> {
  let part = schema;
  for (const step of path.split(/\.|(?=\[\])/)) {
    const parts = step === '[]' ? part : (part['properties'] as Json);
    part = parts[step === '[]' ? 'items' : step] as Json;
  }
  return part;
}

/** Keeps the description. */
function replace(part: Record<string, unknown>, field: Json): void {
  for (const key of Object.keys(part)) if (key !== 'description') Reflect.deleteProperty(part, key);
  Object.assign(part, field);
}
