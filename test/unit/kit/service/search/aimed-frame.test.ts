import { expect, it } from 'vitest';
import { createPrng } from '../../../../../src/base/prng.js';
import type { Step } from '../../../../../src/kit/service/proxy/traffic.js';
import { AimedFrame, type Aim } from '../../../../../src/kit/service/search/aimed-frame.js';

/** A second letter stands for the headers. */
const stepsOf = (names: string): Step[] =>
  names.split(' ').map(([label, headersDigest]) => ({ label, headersDigest }) as Step);

function aimAt(known: string, seen: string, nth: number, aim: Aim): [at: number, missed: boolean] {
  const frame = new AimedFrame(stepsOf(known), nth, aim);
  const answers = stepsOf(seen).map((step) => frame.is(step));
  return [answers.indexOf(true) + 1, frame.wasMissed];
}

it.each<[string, string, Aim, number, boolean]>([
  ['a b c', 'c a b', 'either', 1, false],
  ['a b c', 'c a b', 'count', 3, false],
  ['a b c d', 'a b d c', 'either', 4, false],
  ['a b a', 'a a b', 'either', 2, false],
  ['ax ay az', 'az ax ay', 'either', 1, false],
  ['a b c', 'x b y', 'either', 3, false],
  ['a b c', 'c x y', 'either', 1, false],
  ['a b c d', 'd x y z', 'either', 4, false],
  ['a b c d', 'x y z c', 'either', 3, true],
  ['a b c d', 'x y z c', 'message', 4, false],
])('the third of the frames %s, if they come as %s, by %s', (known, seen, aim, at, missed) => {
  expect(aimAt(known, seen, 3, aim)).toEqual([at, missed]);
});

it.each([
  ['1a 2b 3c', '1c 2a 3b', 1],
  ['1a 2b 3c', '3a 1b 2c', 3],
  ['1a 2a 3a', '3a 1a 2a', 1],
  ['1a 2b 3c', '2x 3y 1z', 2],
  ['1a 2a 3c', '1c 2a 3a', 1],
])('the third of the sequences and bodies %s, if they come as %s', (known, seen, at) => {
  const deliveriesOf = (text: string): Step[] =>
    text.split(' ').map(([label, fingerprint]) => ({ label, fingerprint }) as Step);
  const frame = new AimedFrame(deliveriesOf(known), 3, 'either');
  const hits = deliveriesOf(seen).flatMap((step, place) => (frame.is(step) ? place + 1 : []));
  expect(hits).toEqual([at]);
});

it('the points meet each frame, if one that is known moves among new ones', () => {
  const prng = createPrng(1);
  for (let round = 0; round < 200; round++) {
    const length = 2 + prng.below('length', 8);
    const known = 'abcdefghi'.slice(0, length).split('');
    const steady = known[prng.below('steady', length)]!;
    const seen = known.filter((each) => each !== steady).map((each) => each.toUpperCase());
    seen.splice(prng.below('place', length), 0, steady);
    const met = known.flatMap((_, at) => {
      const by = (aim: Aim): [number, boolean] =>
        aimAt(known.join(' '), seen.join(' '), at + 1, aim);
      const [first, wasMissed] = by('either');
      return wasMissed ? [first, by('message')[0]] : first;
    });
    expect(
      seen.filter((_, at) => !met.includes(at + 1)),
      seen.join(' '),
    ).toEqual([]);
  }
});
