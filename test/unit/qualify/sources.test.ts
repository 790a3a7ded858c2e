/** Drawn streams with two sources: healthy ones pass, and each damage is found. */
import { expect, it } from 'vitest';
import { createPrng } from '../../../src/base/prng.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import type { Published } from '../../../src/qualify/ledger.js';
import { checkSources } from '../../../src/qualify/sources.js';

type Stored = readonly (Published | null)[];
type Damage = (stored: Stored, at: number) => Stored;

const DAMAGES: Readonly<Record<string, Damage>> = {
  lost: (stored, at) => stored.toSpliced(at, 1),
  duplicated: (stored, at) => [...stored, stored[at]!],
  changed: (stored) => [...stored, null],
  shifted: (stored, at) => stored.with(at, stored[0]!).with(0, stored[at]!),
};

/** @param removed  the first source can have removed this many of its oldest messages */
function symptomsOf(seed: number, damages: readonly [Damage, Damage], removed = 0): string[] {
  const prng = createPrng(seed);
  const sources = ['A', 'B'].map((name, nth) => {
    const selected = Array.from({ length: 30 }, (_, id): Published => {
      const subject = `${name}.${prng.pick('subject', ['a', 'b'])}`;
      return { id, subject, size: 16, sentMs: id, seq: id + 1, acknowledgedMs: id };
    });
    return {
      name,
      selected,
      removedMs: (seq: number) => (nth === 0 && seq <= removed ? 0 : Infinity),
    };
  });
  const waiting = sources.map(({ selected }) => [...selected]);
  const arrived = Array.from({ length: 60 }, () =>
    prng
      .pick(
        'source',
        waiting.filter(({ length }) => length > 0),
      )
      .shift()!,
  );
  const limits = prng.pick('limits', [{}, { max_msgs: 50 }, { max_msgs_per_subject: 8 }]);
  const { max_msgs: most = Infinity, max_msgs_per_subject: each = Infinity } = limits;
  const kept = arrived.filter(({ subject }, at) => {
    const rest = arrived.slice(at);
    return rest.length <= most && rest.filter((later) => later.subject === subject).length <= each;
  });
  // One of the newest, which no limit explains.
  const at = kept.length - 1 - prng.below('damaged', 3);
  const copies = damages.map((damage, nth) => {
    const held = new Map(damage(kept, at).map((message, seq) => [seq + 1, message]));
    return { server: `n${nth + 1}`, held, upTo: Infinity };
  });
  const periods = [{ facts: factsOfConfig({ name: 'ALL', ...limits }), fromMs: 0, untilMs: 100 }];
  const subjectOf = ({ subject }: Published): string => subject;
  const { differences } = checkSources({ sources, periods, subjectOf, dueMs: 100 }, copies);
  return differences.map(({ symptom }) => symptom);
}

const intact: Damage = (stored) => stored;
const SEEDS = Array.from({ length: 30 }, (_, at) => at + 1);

it('healthy streams pass', () => {
  expect(SEEDS.flatMap((seed) => symptomsOf(seed, [intact, intact]))).toEqual([]);
});

it.each(Object.entries(DAMAGES))('%s on one replica is found', (symptom, damage) => {
  for (const seed of SEEDS)
    expect(symptomsOf(seed, [intact, damage]), `seed ${seed}`).toContain(symptom);
});

it('what a source can have removed may be missing, but not from one replica only', () => {
  const withoutA: Damage = (stored) => stored.filter((each) => !each!.subject.startsWith('A'));
  for (const seed of SEEDS) {
    expect(symptomsOf(seed, [withoutA, withoutA], 30)).toEqual([]);
    expect(symptomsOf(seed, [intact, DAMAGES['lost']!], 30)).toContain('lost');
  }
});
