/**
 * The shape of a real stream, read from the output of natscli. `nats stream info NAME --json` has
 * the first and last sequence, `nats stream gaps` the gaps.
 */
import { usageError } from '../../base/errors.js';
import { SEQ_MAX } from '../../base/limits.js';
import { isSeq } from '../../base/seq.js';
import type { SeqRange } from '../../core/stream/types.js';
import { readGaps } from './gaps-file.js';
import { parseNamed, type NamedText } from '../../io/json.js';
import type { RebuiltOriginPlan } from '../types.js';
import { isStreamName } from '../../nats/connect/subjects.js';
import { refusal } from '../../io/usage-errors.js';

export interface RebuiltShape extends Pick<
  RebuiltOriginPlan,
  'name' | 'first' | 'last' | 'messages'
> {
  /** The gaps: first, last, first, last, … */
  readonly bounds: Float64Array;
}

interface StreamInfo extends SeqRange {
  readonly name: string;
  readonly messages: number;
  readonly deleted: number;
}

/** Errors: usage, naming the file, what was found in it and what was expected. */
export function rebuildOrigin(info: NamedText, gaps: NamedText): RebuiltShape {
  const { name, first, last, messages, deleted } = readInfo(info);
  const bounds = readGaps(gaps, { first, last });
  let counted = 0;
  for (let at = 0; at < bounds.length; at += 2) counted += bounds[at + 1]! - bounds[at]! + 1;
  if (counted !== deleted) {
    const expected = `the ${deleted} deleted sequences that ${info.path} reports`;
    throw usageError(gaps.path, `${counted} sequences in gaps`, expected);
  }
  return { name, first, last, messages, bounds };
}

function readInfo(file: NamedText): StreamInfo {
  const { path } = file;
  const json = parseNamed(file);
  const name = fieldOf(fieldOf(json, 'config'), 'name');
  const state = fieldOf(json, 'state');
  if (typeof name !== 'string' || typeof state !== 'object' || state === null) {
    throw refusal(path, json, 'the output of nats stream info NAME --json');
  }
  // The name goes into reports and file names.
  if (!isStreamName(name)) throw refusal(`${path}: config.name`, name, 'a name');
  const field = (key: string): number => {
    const value = fieldOf(state, key);
    if (value === 0 || isSeq(value)) return value;
    throw refusal(`${path}: state.${key}`, value, 'a whole number from 0 to 2^53-1');
  };
  const first = field('first_seq');
  const last = field('last_seq');
  const messages = field('messages');
  const deleted = fieldOf(state, 'num_deleted') === undefined ? 0 : field('num_deleted');
  if (messages === 0) throw usageError(`${path}: state.messages`, 0, 'a stream with messages');
  if (last === SEQ_MAX) {
    throw usageError(`${path}: state.last_seq`, last, 'below 2^53-1, where a sentinel follows');
  }
  if (first === 0 || messages + deleted !== last - first + 1) {
    const found = `${messages} messages and ${deleted} deleted`;
    throw usageError(path, found, `what ${first} to ${last} have room for`);
  }
  return { name, first, last, messages, deleted };
}

function fieldOf(json: unknown, key: string): unknown {
  if (typeof json !== 'object' || json === null) return undefined;
  return (json as Readonly<Record<string, unknown>>)[key];
}
