import { expect, it } from 'vitest';
import { causesIn } from '../../../src/qualify/findings.js';

it.each([
  ['crashed while it stopped: panic: close of closed channel', ['panic: close of closed channel']],
  [
    'ended with code 2; /tmp/a7/server.log: panic: runtime error: index out of range [7] with length 3',
    ['panic: runtime error: index out of range … with length …'],
  ],
  ['fatal error: block 17 is at 0xc000a1', ['fatal error: block … is at …']],
  ['[7] 2026/01/02 03:04:05.6 [FTL] [raft] no log', ['[FTL] [raft] no log']],
  ['does not stop within 60 s', []],
])('the cause of "%s"', (text, causes) => {
  expect(causesIn(text)).toEqual(causes);
});
