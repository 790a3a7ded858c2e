/**
 * Operations that clients called on a service: what they asked, when, and what was answered. The
 * checkers read nothing else, so a history can come from a recorder, from a file, or from a program
 * in another language.
 */
import { groupBy } from '../../base/collections.js';
import { LockstepError, ruleError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { refusal } from '../../io/usage-errors.js';
import { hasPrivateFields } from '../../base/private-fields.js';

/** The names of the operations of each kind of object. */
export const KINDS = {
  register: ['read', 'write', 'delete', 'cas'],
  set: ['add', 'remove', 'read'],
  counter: ['add', 'read'],
  queue: ['enqueue', 'dequeue'],
  ids: ['generate'],
} as const;

export type ObjectName = keyof typeof KINDS;
/** The name of an operation, such as `read` or `enqueue`. */
export type OperationKind = (typeof KINDS)[ObjectName][number];

/** One call of a client on a service, and its response. */
export interface Operation {
  readonly kind: OperationKind;
  /** The object that it was called on. Objects of different keys are independent. */
  readonly key: string;
  /** The client's argument: the value to write, the element to add. */
  readonly value?: unknown;
  /** Milliseconds of one clock, at the call and at the response. */
  readonly invoked: number;
  /** Missing or null: no response came. It took effect at any time after the call, or never. */
  readonly returned?: number | null;
  /** The value that the service returned. */
  readonly answer?: unknown;
  /** Why no response came. */
  readonly error?: string;
  /** The client is still waiting for the response. A history with such a call does not pass. */
  readonly inProgress?: boolean;
}

/** The calls that a recorder left out because they provably did not happen. */
export interface RefusedCalls {
  readonly calls: number;
  /** How many of them were not reads. */
  readonly changes: number;
  readonly firstError: string | null;
}

export const NONE_REFUSED: RefusedCalls = { calls: 0, changes: 0, firstError: null };

/** A list of operations, or a recorder that has one. */
export type History =
  | readonly Operation[]
  | { readonly operations: readonly Operation[]; readonly refused?: RefusedCalls };

/** An operation with checked times, and its place in the history. */
export interface Call {
  readonly at: number;
  readonly operation: Operation;
  readonly invoked: number;
  /** Infinity: no response came. */
  readonly returned: number;
}

/** Lists and objects inside each other. An object that contains itself has more. */
const DEPTH_MAX = 100;

/** A history whose operations are valid, in their order. */
export interface Calls {
  readonly all: readonly Call[];
  readonly byKey: ReadonlyMap<string, readonly Call[]>;
  readonly refused: RefusedCalls;
}

/** Errors: usage, with the place. */
export function callsOf(name: ObjectName, history: History): Calls {
  const { operations, refused = NONE_REFUSED } =
    'operations' in history ? history : { operations: history };
  const all = Array.from(operations, (operation, at) => checkedCall(name, operation, at));
  const byKey = groupBy(all, ({ operation }) => operation.key);
  return { all, byKey, refused };
}

export function aboutKey(key: string): string {
  return `key "${plain(key)}"`;
}

function checkedCall(name: ObjectName, operation: Operation, at: number): Call {
  const where = `history[${at}]`;
  if (typeof operation !== 'object' || operation === null) {
    throw refusal(
      where,
      operation,
      'an operation: { kind, key, value, invoked, returned, answer }',
    );
  }
  const { kind, key, invoked, returned } = operation;
  const known: readonly string[] = KINDS[name];
  if (!known.includes(kind)) {
    throw refusal(`${where}.kind`, kind, `an operation of this check (${known.join(', ')})`);
  }
  if (typeof key !== 'string') throw refusal(`${where}.key`, key, 'text');
  if (!Number.isFinite(invoked)) throw refusal(`${where}.invoked`, invoked, 'milliseconds');
  if (returned === undefined || returned === null) {
    return { at, operation, invoked, returned: Infinity };
  }
  if (!Number.isFinite(returned) || returned < invoked) {
    throw refusal(`${where}.returned`, returned, `milliseconds from ${invoked} on`);
  }
  return { at, operation, invoked, returned };
}

export function isAnswered({ returned }: Call): boolean {
  return returned !== Infinity;
}

/** The text of the argument; equal values have equal texts. */
export function argumentOf({ at, operation }: Call): string {
  return textOf(operation.value, `history[${at}].value`);
}

/** The text of the answer. */
export function answerOf({ at, operation }: Call): string {
  return textOf(operation.answer, `history[${at}].answer`);
}

/** An answer that is a list. Errors: usage. */
export function membersOf({ at, operation }: Call): string[] {
  const { answer } = operation;
  const where = `history[${at}].answer`;
  const members: unknown = answer instanceof Set ? [...(answer as Set<unknown>)] : answer;
  if (!Array.isArray(members)) throw refusal(where, answer, 'a list of elements');
  return members.map((member, place) => textOf(member, `${where}[${place}]`));
}

/** The answer of a missing object: null, undefined and a missing field are the same. */
export const NOTHING = 'null';

/** A value as text: equal values have equal texts. Errors: usage, as those of `dataOf`. */
export function textOf(value: unknown, where: string): string {
  return printed(dataOf(value, where));
}

function printed(data: unknown): string {
  if (typeof data === 'string') return JSON.stringify(data);
  if (typeof data === 'bigint') return `${data}n`;
  if (typeof data !== 'object' || data === null) return String(data);
  if (data instanceof Uint8Array) return `bytes ${Buffer.from(data).toString('base64')}`;
  if (Array.isArray(data)) return `[${data.map(printed).join(', ')}]`;
  const fields = Object.entries(data).map(
    ([name, field]) => `${/^\w+$/.test(name) ? name : JSON.stringify(name)}: ${printed(field)}`,
  );
  return `{${fields.join(', ')}}`;
}

/**
 * A copy of a value as plain data, which later changes of the value do not reach. Fields are sorted
 * and missing ones left out; sets and maps become sorted lists.
 *
 * Errors: usage, for a value without data to compare, such as a function or a response of `fetch`.
 */
export function dataOf(value: unknown, where: string, depth = 0): unknown {
  if (value === undefined || value === null) return null;
  if (typeof value === 'function' || typeof value === 'symbol') {
    throw refusal(where, value, 'a value that can be compared');
  }
  // Zero has two signs, which are one value to every service.
  if (value === 0) return 0;
  if (typeof value !== 'object') return value;
  if (depth === DEPTH_MAX) {
    throw ruleError(where, `more than ${DEPTH_MAX} lists or objects inside each other`);
  }
  const inner = (each: unknown): unknown => dataOf(each, where, depth + 1);
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  if (Array.isArray(value)) return Array.from(value, inner);
  if (value instanceof Set || value instanceof Map) {
    return Array.from(value as Iterable<unknown>, inner).sort(compareData);
  }
  if (hasJson(value)) return inner(value.toJSON());
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  const isEmpty = fields.length === 0 && !isPlain(value);
  if (isEmpty || hasPrivateFields(value)) {
    const lack = isEmpty ? 'no data to compare' : 'private fields, which cannot be compared';
    const content = `has ${lack}; return its content from the call`;
    throw new LockstepError('usage', `${where}: a ${value.constructor.name} ${content}`);
  }
  fields.sort(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, inner(field)]));
}

/** Finite numbers come first and by their values, everything else by its text. */
function compareData(one: unknown, other: unknown): number {
  const rankOf = (data: unknown): number => (Number.isFinite(data) ? (data as number) : Infinity);
  if (rankOf(one) !== rankOf(other)) return rankOf(one) - rankOf(other);
  return printed(one) < printed(other) ? -1 : 1;
}

function hasJson(value: object): value is { toJSON: () => unknown } {
  return 'toJSON' in value && typeof value.toJSON === 'function';
}

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype;
}
