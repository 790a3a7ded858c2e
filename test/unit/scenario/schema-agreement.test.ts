/** The published JSON Schema and the program take and refuse the same, as far as a schema can say. */
import { Ajv2020 } from 'ajv/dist/2020.js';
import * as fc from 'fast-check';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { LockstepError } from '../../../src/base/errors.js';
import { scenarioJsonSchema } from '../../../src/scenario/json-schema.js';
import { planScenario } from '../../../src/scenario/parse.js';
import { likely } from '../../support/scenario/drawn.js';
import { BASE, FIXTURES } from '../../support/scenario/plans.js';

const validate = new Ajv2020({ strictTypes: true }).compile(scenarioJsonSchema() as object);

/** Why a document is refused although every part of it has its shape. */
const UNSAYABLE = [
  /the id of another fault|another fault has the id|they wait for each other|unique/,
  /within the stream|gaps rise|a gap that ends|within the origin|at most .*: the origin ends/,
  /after the last message|at most 500h|a range such as|a rising range|above zero/,
  /tolerates \d+|the \d+ replicas|no replica twice|transfer leadership to itself/,
  /no such file|in all, from|deleted sequences that|a gap within|overlaps no other/,
  // A pattern checks the digits of a count that is written as text, but not its size.
  /"\d{16,}" is not a whole number from/,
];

function refusalOf(raw: unknown): string | null {
  try {
    planScenario(raw, 'test', FIXTURES);
    return null;
  } catch (error) {
    if (error instanceof LockstepError) return error.message;
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 'no such file';
    throw error;
  }
}

const synthetic = (fields: object): object => ({
  origin: { synthetic: { messages: 2_000, ...fields } },
});
const faulty = (...faults: object[]): object => ({ faults, beyondQuorum: true });
const kill = { kill: 'leader', at: '1s' };

describe('schema and program', () => {
  it.each(readdirSync('scenarios').filter((name) => name.endsWith('.yaml')))('%s', (name) => {
    const isValid = validate(parse(readFileSync(`scenarios/${name}`, 'utf8')));
    expect([isValid, validate.errors]).toEqual([true, null]);
  });

  it.each<[string, object]>([
    ['counts as text', synthetic({ messages: '1e3', rate: '1_000', size: '64 KiB' })],
    ['durations as Go writes them', faulty({ kill: 'r3', at: '0m0.5s' })],
    ['a range of times', faulty({ freeze: 'any', at: '500us..1s', for: '1h0m5s' })],
    ['sides as lists', faulty({ partition: [['r1'], ['r2', 'r3']], at: '0s' })],
    ['sides as text', faulty({ link: 'r1+r2/r3', at: '1s', latency: '1ms..2ms', loss: '.5' })],
    ['strokes', faulty({ stepDown: 'leader', to: 'none', at: '1s', every: '1ms', repeat: 3 })],
    ['a state', faulty({ flap: 'leader', when: { appended: { on: 2, of: 3 } }, within: '2s' })],
    [
      'sequences',
      faulty({ originDelete: '20..30', at: '0s' }, { originPurge: 'next:5', at: '1s' }),
    ],
    ['seven replicas', { replicas: '7', ...faulty({ partition: 'ring', at: '1s' }, kill) }],
    ['a live origin', { origin: { nats: { url: 'nats://u:p@a:1,b:2', stream: 'ORDERS' } } }],
    ['limits of a stall', { expect: { stallAtMost: { sim: '0s' }, covered: [] } }],
  ])('both take %s', (_title, fields) => {
    const raw = { ...BASE, ...fields };
    expect([refusalOf(raw), validate(raw), validate.errors]).toEqual([null, true, null]);
  });

  it.each<[string, object]>([
    ['no trigger', faulty({ kill: 'leader' })],
    ['two triggers', faulty({ ...kill, when: { term: 2 } })],
    ['no kind', faulty({ at: '1s' })],
    ['two kinds', faulty({ ...kill, freeze: 'leader' })],
    ['no origin', { origin: {} }],
    ['two origins', { origin: { ...BASE.origin, module: { path: 'a' } } }],
    ['a target that is nobody', faulty({ kill: 'nobody', at: '1s' })],
    ['a follower that steps down', faulty({ stepDown: 'follower', at: '1s' })],
    ['a slot beyond the replicas', faulty({ kill: 'r4', at: '1s' })],
    ['a ring of three', faulty({ partition: 'ring', at: '1s' })],
    ['a time without its unit', faulty({ kill: 'leader', at: '5x' })],
    ['no messages', synthetic({ messages: 0 })],
    ['half a message', synthetic({ messages: 1.5 })],
    ['half a message as text', synthetic({ messages: '1.5' })],
    ['a count that may be two', synthetic({ messages: '1.000' })],
    ['a word for a count', synthetic({ messages: 'x' })],
    ['a word for a size', synthetic({ size: 'x' })],
    ['a size that is too large', synthetic({ size: 2 ** 21 })],
    ['two replicas', { replicas: 2 }],
    ['a time scale of 0', { timeScale: 0 }],
    ['a negative seed', { seed: -1 }],
    ['a chance above 1', faulty({ link: 'all', at: '1s', loss: 2 })],
    ['links without trouble', faulty({ link: 'all', at: '1s' })],
    ['no state', faulty({ kill: 'leader', when: {} })],
    ['two states', faulty({ kill: 'leader', when: { term: 1, applied: 1 } })],
    ['a parameter of another kind', faulty({ ...kill, latency: '1ms' })],
    ['a time and a number of failures', faulty({ failPropose: 'leader', at: '1s', for: '1s' })],
    [
      'a chance and a number of failures',
      faulty({ loseDeliveries: true, at: '1s', rate: 1, times: 2 }),
    ],
    ['repeat without every', faulty({ ...kill, repeat: 2 })],
    ['every without repeat', faulty({ ...kill, every: '1s' })],
    ['delay without after', faulty({ ...kill, delay: '1s' })],
    ['within without when', faulty({ ...kill, within: '1s' })],
    ['a clock without a factor', faulty({ clockRate: 'leader', at: '1s' })],
    ['a name of two lines', { name: 'a\n' }],
    ['a key that is not known', { color: 1 }],
  ])('both refuse %s', (_title, fields) => {
    const raw = { ...BASE, ...fields };
    expect([refusalOf(raw) === null, validate(raw)]).toEqual([false, false]);
  });

  it('drawn input: the program is stricter only where a schema cannot express the rule', () => {
    const tally = { taken: 0, refused: 0, unsayable: 0 };
    fc.assert(
      fc.property(likely, (drawn) => {
        const raw: unknown = JSON.parse(JSON.stringify(drawn, plainValue));
        const refusal = refusalOf(raw);
        const isValid = validate(raw);
        if (refusal === null) expect([isValid, validate.errors]).toEqual([true, null]);
        else if (isValid)
          expect(
            UNSAYABLE.some((why) => why.test(refusal)),
            refusal,
          ).toBe(true);
        tally[refusal === null ? 'taken' : isValid ? 'unsayable' : 'refused']++;
      }),
      { numRuns: 1_000, seed: 1 },
    );
    expect(Math.min(tally.taken, tally.refused, tally.unsayable)).toBeGreaterThan(20);
  });
});

function plainValue(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString() : value;
}
