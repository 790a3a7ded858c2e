import { expect, it } from 'vitest';
import { scenarioSource } from '../../../src/scenario/parse.js';

const HEADER = '# shrunk from 9 faults and fates to 1\n';

it.each([
  ['name: drawn by seed 7\nsim: { healAfter: 1s }', 'its name'],
  [`${HEADER}name: mine\nsim: { healAfter: 1s }`, 'its first comment'],
  [`${HEADER}name: drawn by seed 7\nsim: { healAfter: 1s, faultModel: standard }`, null],
  ['name: drawn by seed 7\nsim: { healAfter: 1s, found: {} }', null],
  ['name: drawn by seed 7', null],
  ['name: mine\nsim: { healAfter: 1s }', null],
])('the fault model of %j is guessed from: %s', (text, mark) => {
  const notes: string[] = [];
  scenarioSource(
    'a.yaml',
    () => text,
    (note) => notes.push(note),
  );
  const note = `a.yaml: the fault model swarm was guessed from ${mark}; write faultModel: swarm under sim`;
  expect(notes).toEqual(mark === null ? [] : [note]);
});
