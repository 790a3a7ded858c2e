import { expect, it } from 'vitest';
import type { Step, TimedStep } from '../../../../../src/kit/service/proxy/traffic.js';
import {
  neglectedSources,
  untimedSources,
} from '../../../../../src/kit/service/search/idle-sources.js';
import { stepsOf } from '../../../../support/nats/steps.js';

const [DELIVERY, ACK] = stepsOf([{ subject: 'in.a', receivedMs: 20, ackedMs: 30 }]) as [
  TimedStep,
  TimedStep,
];
const NAK = { ...ACK, kind: 'nak' } as const;
const RIVAL = [DELIVERY, ACK].map((step) => ({ ...step, service: 'rival' }));

it.each<[string, now: TimedStep[], earlier: TimedStep[], string[]]>([
  ['had no message', [], [DELIVERY, ACK], []],
  ['had one before the end of the fault', [{ ...DELIVERY, atMs: 5 }], [DELIVERY, ACK], []],
  ['had one that was refused', [DELIVERY, NAK], [DELIVERY, ACK], ['IN']],
  ['had one that got no answer, in a pinned test', [DELIVERY], [], ['IN']],
  ['had one that another instance finished', [DELIVERY, ACK], [DELIVERY, ACK], []],
  ['had one that another service finished', [DELIVERY, ...RIVAL], [DELIVERY, ACK], ['IN']],
  ['gave one to another service', [RIVAL[0]!], [DELIVERY, ACK], []],
  ['had one with a new body', [{ ...DELIVERY, label: 'new' }], [DELIVERY, ACK], ['IN']],
  ['had a new one, and always refuses some', [{ ...DELIVERY, label: 'new' }], [DELIVERY, NAK], []],
  ['had one that asks for no reply', [{ ...DELIVERY, kind: 'message' }], [DELIVERY, ACK], []],
  ['had one too late', [{ ...DELIVERY, atMs: 101 }], [DELIVERY, ACK], []],
  ['had one that is always refused', [DELIVERY, NAK], [DELIVERY, NAK], []],
  [
    'had one that only another consumer finishes',
    [DELIVERY],
    [DELIVERY, { ...ACK, consumer: 'mail' }],
    [],
  ],
])('an idle source that %s', (_, steps, earlier, expected) => {
  const mayTake = (one: string, { service }: Step): boolean => one === service;
  const recovery = { idleSteps: [DELIVERY], endedMs: 10, mayTake };
  expect(neglectedSources(recovery, steps, earlier, 100)).toEqual(expected);
});

it.each([
  ['3s', ['recoverWithin for MAIL at 1 of 2 points (no work on it followed)']],
  [undefined, []],
])('with recoverWithin %s, a pass names an idle source as %j', (recoverWithin, lines) => {
  const runs = [['MAIL'], []].map((idleSources) => ({
    trial: { outcome: 'passed', recoveryMs: 100, idleSources },
    arm: { recoverWithin },
  }));
  expect(untimedSources(runs as never)).toEqual(lines);
});
