import { describe, expect, it } from 'vitest';
import {
  at,
  BOOKED_TWICE,
  logLine,
  reportOf,
  SERVICE_TEST,
  suspect,
  type Event,
} from '../../../support/html-report.js';

const labelsOf = (events: readonly Event[]): string[] | undefined =>
  reportOf(events).story?.steps.map(({ label }) => label);

const fault = (ms: number, kind: string, slot = 'lockstep-service'): Event =>
  at(ms, 'fault', { id: `${ms}`, fault: kind, slot, state: 'installed' });

describe('report: the story of a message', () => {
  it('has its frames, the fault, and the last log line before each ack', () => {
    const { message, steps } = reportOf(BOOKED_TWICE).story!;
    expect(message).toBe('seq 3 of ORDERS');
    expect(steps.map(({ atMs, kind, label }) => [atMs, kind, label.slice(0, 15)])).toEqual([
      [960, 'frame', 'delivered'],
      [962, 'log', 'booked <b>c</b>'],
      [962, 'lost', 'ack lost'],
      [963, 'fault', 'killed'],
      [2_600, 'frame', 'delivered again'],
      [2_601, 'log', 'booked c again '],
      [2_602, 'frame', 'acknowledged'],
    ]);
  });

  it('is missing if no message is in question', () => {
    expect(reportOf([...SERVICE_TEST, suspect(5, 'ack', { isSuspect: false })]).story).toBeNull();
  });

  it('names exchanges, and joins those that follow each other', () => {
    const postgres = (exchange: number): Event => ({ dependency: 'postgres', exchange });
    expect(
      labelsOf([
        suspect(1, 'request'),
        ...[1, 2, 3].map((nth) => suspect(1 + nth, 'exchange', postgres(nth))),
        suspect(5, 'exchangeResponse', { ...postgres(3), isLost: true }),
        suspect(6, 'exchange', postgres(4)),
        suspect(7, 'exchange', { dependency: 'redis', exchange: 1 }),
        suspect(8, 'exchange', { ...postgres(5), isLost: true }),
        suspect(9, 'error'),
      ]),
    ).toEqual([
      'request received',
      'postgres 1 to 3',
      'postgres 3: response lost',
      'postgres 4',
      'redis 1',
      'postgres 5: request lost',
      'replied with an error',
    ]);
  });

  it("ends with its service's first fault after the last frame", () => {
    const frames = [fault(1, 'freeze'), suspect(2, 'delivery'), suspect(3, 'ack')];
    const later = [fault(4, 'freeze', 'n1'), fault(5, 'kill'), logLine(6, 'up'), fault(7, 'kill')];
    expect(labelsOf([...frames, ...later])).toEqual(['delivered', 'acknowledged', 'killed']);
  });

  it('of several messages, is about the one whose story the error tells', () => {
    expect(
      labelsOf([
        suspect(1, 'delivery', { message: 'seq 2 of ORDERS' }),
        suspect(2, 'term'),
        at(3, 'failure', { text: 'failed\nwhat happened to seq 3 of ORDERS:\n  at 2 ms' }),
      ]),
    ).toEqual(['terminated']);
  });

  it('has a bound, and counts the rest', () => {
    const { story } = reportOf(Array.from({ length: 100 }, (_, ms) => suspect(ms, 'delivery')));
    expect([story?.steps.length, story?.omitted]).toEqual([14, 86]);
  });
});
