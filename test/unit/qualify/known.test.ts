import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { knownBugOf } from '../../../src/qualify/known.js';
import { streamsRunJunit } from '../../../src/qualify/report/run.js';
import type { Symptom } from '../../../src/qualify/symptoms.js';
import { AFTER_A_CONFLICT } from '../../../src/qualify/workloads/message-ids.js';
import type { FaultKind } from '../../../src/scenario/types.js';

const PAGE = readFileSync('docs/server-bugs.md', 'utf8');

it.each<[Symptom, string, string | null, string, boolean]>([
  ['shifted', 'mirror, 1 replica, discard: new', null, '2.15.2', true],
  ['lost', 'mirror, 1 replica, discard: new', null, '2.15.2', false],
  ['stuck', 'mirror, 1 replica, max_msg_size', null, '2.14.0', true],
  ['stuck', 'mirror, 1 replica, max_msg_size', null, '2.14.1', false],
  ['stuck', 'mirror, scaled', null, '2.15.2', true],
  ['stuck', 'sources, scaled', null, '2.15.2', true],
  ['stuck', 'sources, replicated', null, '2.15.2', false],
  ['shifted', 'mirror, scaled, discard: new', null, '2.15.2', true],
  ['lost', 'stream, replicated', null, '2.15.3', false],
  ['lost', 'interest stream, scaled', null, '2.15.3', true],
  ['behind', 'mirror, replicated', null, '2.15.3', true],
  ['behind', 'mirror, replicated', 'c1', '2.15.3', false],
  ['misreported', 'stream, replicated', null, '2.15.2', true],
  ['overwritten', 'stream, replicated', null, '2.9.10', true],
  ['overwritten', 'stream, replicated', null, '2.9.25', false],
  ['vanished', 'work queue, replicated', 'c1', '2.12.5', true],
  ['vanished', 'work queue, replicated', 'c1', '2.12.4', false],
  ['vanished', 'work queue, replicated', null, '2.12.5', false],
])('%s (%s) of %s on %s is a bug of the manual: %s', (symptom, traits, consumer, version, is) => {
  const parts = symptom === 'misreported' ? ['conflicts'] : [];
  const title = knownBugOf({ symptom, traits, consumer, parts, text: '' }, version);
  expect(title === null ? false : PAGE.includes(`## ${title}\n`) || title).toBe(is);
});

it.each([
  ['mirror, scaled, discard: new', 'A mirror that was full shifts its sequences'],
  ['mirror, scaled', null],
])('a %s without a leader looks like: %s', (traits, title) => {
  const text = 'JetStream system temporarily unavailable (10008)';
  const finding = { symptom: 'unavailable', traits, consumer: null, text } as const;
  expect(knownBugOf(finding, '2.15.2')).toBe(title);
});

it.each([
  ['replicas', true],
  ['time to live', false],
])('what lingers in a stream with markers (%s) is a bug of the manual: %s', (part, is) => {
  const traits = 'stream, replicated, delete markers';
  const finding = {
    symptom: 'lingering',
    traits,
    consumer: null,
    parts: [part],
    text: '',
  } as const;
  const title = knownBugOf(finding, '2.15.2');
  expect(title !== null && PAGE.includes(`## ${title}\n`)).toBe(is);
});

it.each<[Symptom, string, string[], boolean]>([
  ['skipped', 'redeliveries', ['rollups'], true],
  ['skipped', 'redeliveries', ['batches'], false],
  ['skipped', 'first deliveries', ['deletes'], false],
  ['duplicated', 'message ids', ['messageIds', 'deletes'], true],
  ['duplicated', 'message ids', ['messageIds'], false],
  ['redelivered', 'confirmed messages', ['deletes'], true],
  ['redelivered', 'confirmed messages', ['batches'], false],
  ['revived', 'pushed out', ['rollups'], true],
  ['revived', 'removals', ['rollups'], false],
])('%s %s with the workloads %j are a bug of the manual: %s', (symptom, part, workloads, is) => {
  const finding = { symptom, traits: 'stream', consumer: null, parts: [part], workloads, text: '' };
  const title = knownBugOf(finding, '2.15.3');
  expect(title === null ? false : PAGE.includes(`## ${title}\n`) || title).toBe(is);
});

it.each([
  ['stream, replicated', '2.10.22', true],
  ['stream, 1 replica', '2.10.22', false],
  ['stream, replicated', '2.10.12', false],
  ['stream, replicated', '2.11.0', false],
])('a lost duplicate of a %s on %s is a bug of the manual: %s', (traits, version, is) => {
  const finding = { traits, consumer: null, parts: ['duplicates'], text: '' };
  const title = knownBugOf({ ...finding, symptom: 'lost' }, version);
  expect(title === null ? false : PAGE.includes(`## ${title}\n`) || title).toBe(is);
});

it.each([
  ['maximum messages exceeded', 'stream, replicated', true],
  ['maximum messages exceeded', 'stream, 1 replica', false],
  ['duplicate', 'stream, replicated', false],
])('a message that is stored after "%s" (%s) is a bug of the manual: %s', (text, traits, is) => {
  const finding = { traits, consumer: null, parts: ['refusals'], text };
  const title = knownBugOf({ ...finding, symptom: 'misreported' }, '2.15.2');
  expect(title === null ? false : PAGE.includes(`## ${title}\n`) || title).toBe(is);
});

it.each([
  ['0 waiting and 2 unacknowledged', 'deletes', '2.11.10', true],
  ['10 waiting and 2 unacknowledged', 'deletes', '2.11.10', false],
  ['0 waiting and 2 unacknowledged', 'batches', '2.11.10', false],
  ['0 waiting and 2 unacknowledged', 'deletes', '2.14.0', false],
])('%s beside %s on %s is a bug of the manual: %s', (counts, workload, version, is) => {
  const text = `its consumer c reports messages that it does not deliver: ${counts}`;
  const finding = { traits: 'stream', consumer: 'c', workloads: [workload], text };
  const title = knownBugOf({ ...finding, symptom: 'undelivered' }, version);
  expect(title === null ? false : PAGE.includes(`## ${title}\n`) || title).toBe(is);
});

it.each([
  [`${AFTER_A_CONFLICT}in process (10158)`, '2.11.17', true],
  [`${AFTER_A_CONFLICT}in process (10158)`, '2.12.0', false],
  [`${AFTER_A_CONFLICT}no response`, '2.11.17', false],
  ['in process (10158)', '2.11.17', false],
])('a step that fails "%s" on %s is a bug of the manual: %s', (text, version, is) => {
  const finding = { traits: 'stream, replicated', consumer: null, text };
  const title = knownBugOf({ ...finding, symptom: 'unavailable' }, version);
  expect(title === null ? false : PAGE.includes(`## ${title}\n`) || title).toBe(is);
});

it.each([
  ['mirror, replicated', 'JetStream system temporarily unavailable (10008)', true],
  ['mirror, replicated', 'it takes no update (no answer)', false],
  ['stream, replicated', 'JetStream system temporarily unavailable (10008)', false],
])('a %s that says "%s" is a bug of the manual: %s', (traits, text, is) => {
  const title = knownBugOf({ symptom: 'unavailable', traits, consumer: null, text }, '2.15.2');
  expect(title === null ? false : PAGE.includes(`## ${title}\n`) || title).toBe(is);
});

it.each([
  [['every replica'], true],
  [['every replica', 'without a marker'], false],
  [[], false],
])('a loss in a stream with markers (%j) is a bug of the manual: %s', (parts, is) => {
  const traits = 'stream, replicated, delete markers';
  const title = knownBugOf({ symptom: 'lost', traits, consumer: null, parts, text: '' }, '2.15.3');
  expect(title !== null && PAGE.includes(`## ${title}\n`)).toBe(is);
});

it.each<[Symptom, string, string, FaultKind]>([
  ['misreported', 'stream, replicated', 'conflicts', 'partition'],
  ['duplicated', 'stream, replicated', 'message ids', 'killAll'],
  ['lost', 'interest stream, scaled', 'messages', 'kill'],
])('%s (%s, %s) is a bug of the manual only after a %s', (symptom, traits, part, kind) => {
  const finding = {
    symptom,
    traits,
    consumer: null,
    parts: [part],
    workloads: ['deletes'],
    text: '',
  };
  const isKnown = (metBy: FaultKind[]): boolean =>
    knownBugOf({ ...finding, metBy }, '2.15.2') !== null;
  expect([isKnown(['stepDown', 'update']), isKnown(['update', kind])]).toEqual([false, true]);
});

it('the JUnit report labels the stream that looks like a known bug, and no other', () => {
  const symptoms = [{ symptom: 'stuck', verdict: 'stalled', consumer: null, text: 'it is stuck' }];
  const failed = { verdict: 'stalled', symptoms, reasons: ['it is stuck'], workloads: [] };
  const streams = ['mirror, scaled', 'mirror, replicated'].map((traits, at) => ({
    ...failed,
    name: `M${at}`,
    traits,
  }));
  const lists = { reasons: [], faults: [], notTested: [] };
  const summary = {
    ...lists,
    name: 'x',
    version: '2.15.2',
    upgradeTo: null,
    elapsedMs: 1,
    streams,
  };
  expect(streamsRunJunit(summary as never, 'replay').match(/M\d: it looks like/g)).toEqual([
    'M0: it looks like',
  ]);
});
