import { expect, it } from 'vitest';
import type { Step, TimedStep } from '../../../../../src/kit/service/proxy/traffic.js';
import { gapsIn } from '../../../../../src/kit/service/search/gaps.js';

/** `3` is the delivery of the test's third message, and `+3` its ack. */
function stepsOf(text: string): TimedStep[] {
  return text.split(' ').map((word, atMs) => {
    const seq = Number(word);
    const about = { service: 'shop', stream: 'IN', consumer: 'w', subject: 'in.a', seq, atMs };
    const step = { ...about, label: `seq ${seq} of IN`, isLost: false };
    return word.startsWith('+')
      ? { ...step, kind: 'ack', handling: { receivedMs: 0, workMs: 1 } }
      : { ...step, kind: 'delivery' };
  });
}

it.each<[string, string, string[]]>([
  ['come one at a time', '1 +1 2 +2', []],
  ['come together', '1 2 3 +1 +2 +3', ['+1 holds 2', '+2 holds 3']],
  ['come together, behind a filter', '1 3 +1 +3', ['+1 holds 2']],
  ['end out of turn', '1 2 +2 +1', ['+1 holds 2']],
  ['share an ack', '1 2 3 +3 4 +4', ['+3 holds 2', '+3 holds 3']],
])('the gaps between messages that %s', (_, text, expected) => {
  const gapsWith = (numberOf: (step: Step) => number | undefined): string[] =>
    gapsIn(stepsOf(text), numberOf).map(({ end, hold }) => `+${end.seq!} holds ${hold}`);
  expect(gapsWith(({ seq }) => seq)).toEqual(expected);
  expect(gapsWith(() => undefined)).toEqual(expected.map((each) => each.replace(/\d$/, 'null')));
});
