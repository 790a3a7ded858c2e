import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { LockstepError } from '../../../src/base/errors.js';
import { faultLine, originLine } from '../../../src/scenario/lines.js';
import { parseScenario, planScenario } from '../../../src/scenario/parse.js';
import { runsIn } from '../../support/runs.js';
import { likely, mostly } from '../../support/scenario/drawn.js';
import { FIXTURES, filesOf } from '../../support/scenario/plans.js';

/** The same draws every time; LOCKSTEP_RUNS adds others. */
const RUNS = { numRuns: 400 * runsIn(process.env, 1), seed: 1 };
const BREAKS_LINES = /[\p{Cc}\u2028\u2029]/u;

type Outcome = 'accepted' | 'refused';

/** The property: done, or refused as usage in one line; whatever else is thrown fails it. */
function outcomeOf(call: () => unknown): Outcome {
  try {
    call();
    return 'accepted';
  } catch (error) {
    if (!(error instanceof LockstepError)) throw error;
    expect(error.code).toBe('usage');
    expect(error.message).not.toMatch(BREAKS_LINES);
    expect(error.message.length).toBeLessThan(1_000);
    return 'refused';
  }
}

/** Both outcomes come up, so the property is not held by refusing everything. */
function expectBoth(tally: ReadonlyMap<Outcome, number>): void {
  expect(tally.get('accepted') ?? 0).toBeGreaterThan(5);
  expect(tally.get('refused') ?? 0).toBeGreaterThan(5);
}

function tallied(tally: Map<Outcome, number>, outcome: Outcome): void {
  tally.set(outcome, (tally.get(outcome) ?? 0) + 1);
}

describe('scenario: any input gives a plan or a one-line error', () => {
  it('data that is nearly right', () => {
    const tally = new Map<Outcome, number>();
    fc.assert(
      fc.property(likely, (raw) => {
        tallied(
          tally,
          outcomeOf(() => planScenario(raw, 'fuzz', FIXTURES)),
        );
      }),
      RUNS,
    );
    expectBoth(tally);
  });

  it('data of any kind', () => {
    fc.assert(
      fc.property(fc.anything({ withBigInt: true, withNullPrototype: true }), (raw) => {
        expect(outcomeOf(() => planScenario(raw, 'fuzz', FIXTURES))).toBe('refused');
      }),
      RUNS,
    );
  });

  it('text: YAML with pieces changed, taken out or put in', () => {
    const piece = fc.constantFrom(
      ...['[', ']', '{', '}', ':', ': ', '- ', '\n', '  ', '&a ', '*a', '!!x ', '|', '>', '"', "'"],
      ...['#', '? ', '---\n', '...\n', '%', '\t', '\u0000', '\r', '\u2028', '<<: ', '~', '.nan'],
    );
    const edit = fc.record({
      at: fc.double({ min: 0, max: 1, noNaN: true, maxExcluded: true }),
      remove: fc.nat(4),
      insert: fc.option(piece, { nil: '' }),
    });
    const tally = new Map<Outcome, number>();
    const texts = fc.tuple(likely, fc.array(edit, { maxLength: 3 }));
    fc.assert(
      fc.property(texts, ([raw, edits]) => {
        let text = stringify(JSON.parse(JSON.stringify(raw, plainValue)));
        for (const { at, remove, insert } of edits) {
          const from = Math.floor(at * text.length);
          text = text.slice(0, from) + insert + text.slice(from + remove);
        }
        tallied(
          tally,
          outcomeOf(() => parseScenario(text, 'fuzz.yaml', FIXTURES)),
        );
      }),
      RUNS,
    );
    expectBoth(tally);
  });

  it('text of any kind, and text that nests deeply', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        expect(outcomeOf(() => parseScenario(text, 'fuzz.yaml', FIXTURES))).toBe('refused');
      }),
      RUNS,
    );
    for (const opening of ['[', '{a: ', '- ', '? ']) {
      const text = `version: 1\nfaults: ${opening.repeat(20_000)}`;
      expect(outcomeOf(() => parseScenario(text, 'fuzz.yaml', FIXTURES))).toBe('refused');
    }
  });

  it('lines of the command line, with pieces of right ones', () => {
    const piece = fc.oneof(
      fc.constantFrom(
        ...[
          'stepDown=leader',
          'kill=r1',
          'dropConsumer',
          'at=1s',
          'when=skipped:10',
          'on=sim+nats',
        ],
        ...['messages=1e3', 'gap=4+5', 'rate=10', 'synthetic:', 'nats-gaps:', 'info=a', ',', ':'],
      ),
      fc.string({ unit: 'binary', maxLength: 8 }),
    );
    const line = fc
      .tuple(fc.array(piece, { maxLength: 4 }), fc.constantFrom('', ','))
      .map(([pieces, between]) => pieces.join(between));
    const tally = new Map<Outcome, number>();
    fc.assert(
      fc.property(line, (text) => {
        tallied(
          tally,
          outcomeOf(() => faultLine(text)),
        );
        tallied(
          tally,
          outcomeOf(() => originLine(text)),
        );
      }),
      RUNS,
    );
    expectBoth(tally);
  });

  it('files of natscli that are something else', () => {
    const real = fc.constantFrom(FIXTURES('ORDERS.info.json'), FIXTURES('ORDERS.gaps.json'));
    const other = fc.oneof(
      fc.json({ maxDepth: 3 }),
      fc.string({ unit: 'binary' }),
      fc
        .record({
          config: fc.record({ name: mostly(fc.string()) }),
          state: fc.record({
            messages: mostly(fc.nat(20)),
            first_seq: mostly(fc.nat(20)),
            last_seq: mostly(fc.nat(20)),
          }),
        })
        .map((info) => JSON.stringify(info, plainValue)),
      fc
        .array(fc.array(fc.integer({ min: 0, max: 20 }), { maxLength: 3 }))
        .map((gaps) => JSON.stringify(gaps)),
      fc.constant('{}'),
      fc.integer({ min: 1, max: 50_000 }).map((depth) => '['.repeat(depth) + ']'.repeat(depth)),
    );
    const json = fc.oneof({ weight: 2, arbitrary: real }, { weight: 5, arbitrary: other });
    const tally = new Map<Outcome, number>();
    fc.assert(
      fc.property(json, json, (info, file) => {
        const raw = {
          version: 1,
          name: 'fuzz',
          origin: { natsGaps: { file: 'g.json', info: 'i.json' } },
        };
        const files = filesOf({ 'i.json': info, 'g.json': file });
        tallied(
          tally,
          outcomeOf(() => planScenario(raw, 'fuzz', files)),
        );
      }),
      RUNS,
    );
    expectBoth(tally);
  });
});

/** What JSON cannot hold, as something that it can. */
function plainValue(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString() : value;
}
