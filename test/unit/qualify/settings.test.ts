/** A server's answer is no proof of the settings that it should have taken. */
import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { changedKeys, filled, ignoredKey } from '../../../src/qualify/config.js';
import { Revisions } from '../../../src/qualify/revisions.js';
import {
  changedSettings,
  wantedSettings,
} from '../../../src/qualify/workloads/consumer-changes.js';

const source = (filter: string): Json => ({ sources: [{ name: 'O', filter_subject: filter }] });

it.each<[Json, Json, string[]]>([
  [{}, { subjects: ['S'], storage: 'file', max_consumers: -1, sealed: false }, []],
  [{ subjects: ['s'], republish: {} }, { republish: { src: '>', dest: '>' } }, []],
  [{ ...source('o.>'), max_msgs_per_subject: 1 }, { allow_direct: true }, ['allow_direct']],
  [{ ...source('o.>'), metadata: { owner: null } }, { metadata: { owner: '' } }, []],
  [{ ...source('o.>'), metadata: { space: 'default' } }, { metadata: {} }, ['metadata']],
  [{ ...source('o.>'), allow_msg_schedules: true }, { allow_msg_ttl: true }, ['allow_msg_ttl']],
  [
    { ...source('o.>'), allow_msg_schedules: true, allow_rollup_hdrs: true },
    { allow_rollup_hdrs: false },
    ['allow_rollup_hdrs'],
  ],
  [
    { ...source('o.>'), republish: { dest: '>' } },
    { republish: { dest: 'other.>' } },
    ['republish'],
  ],
  [{}, { subjects: ['S', 'T'] }, ['subjects']],
  [{ republish: { dest: 'o' } }, { republish: { dest: 'o', headers_only: true } }, ['republish']],
  [{ republish: { dest: '>' } }, { republish: { dest: '>', headers_only: true } }, ['republish']],
  [{ republish: { dest: 'o', headers_only: true } }, {}, []],
  [{ subjects: ['a', 'b'] }, { subjects: ['a'] }, ['subjects']],
  [source('o.>'), source('o.*'), ['sources']],
  [{ mirror: { name: 'O' } }, { mirror: { name: 'O', filter_subject: 'a' } }, ['mirror']],
  [source('o.>'), { deny_purge: true, storage: 'memory' }, ['deny_purge', 'storage']],
  [{ ...source('o.>'), subject_delete_marker_ttl: 1e9 }, { allow_rollup_hdrs: true }, []],
])('a stream that is sent %j and confirms %j', (given, confirmed, keys) => {
  const sent = { name: 'S', ...given };
  const answer = { ...sent, ...confirmed };
  expect(changedKeys(answer, sent, answer)).toEqual(keys);
});

it.each<[Json, string[]]>([
  [{ description: 'new' }, ['duplicate_window']],
  [{ max_age: 1e9 }, []],
  [{ duplicate_window: 1e9 }, []],
])('the update %j shortens the default window', (changes, keys) => {
  const first = { name: 'S', subjects: ['s'] };
  const revisions = new Revisions(first, null);
  revisions.confirm({ ...first, duplicate_window: 120e9 });
  const config = { ...revisions.send(changes).config, duplicate_window: 1e9 };
  revisions.confirm(config);
  expect(revisions.outdatedKeys({ config })).toEqual(keys);
});

it.each<[Json, Json, Json]>([
  [
    { subjects: ['s'], subject_delete_marker_ttl: 1e9 },
    { allow_rollup_hdrs: true },
    { allow_rollup_hdrs: false },
  ],
  [{ mirror: { name: 'O' } }, { mirror_direct: true }, { mirror_direct: false }],
  [
    { subjects: ['s'], republish: { dest: 'o.>' } },
    { republish: { src: '>', dest: 'o.>' } },
    { republish: { src: 's', dest: 'o.>' } },
  ],
])('%j is confirmed with %j, and an update of the description with %j', (given, before, after) => {
  const first = { name: 'S', ...given };
  const revisions = new Revisions(first, null);
  revisions.confirm({ ...first, ...before });
  const config = { ...revisions.send({ description: 'new' }).config, ...after };
  revisions.confirm(config);
  expect(revisions.outdatedKeys({ config })).toEqual(Object.keys(after));
});

it('an update may fill in the empty destination of republish', () => {
  const first = { name: 'S', subjects: ['s'], republish: {} };
  const revisions = new Revisions(first, null);
  revisions.confirm({ ...first, republish: { src: '>', dest: '' } });
  const config = {
    ...revisions.send({ description: 'new' }).config,
    republish: { src: '>', dest: '>' },
  };
  revisions.confirm(config);
  expect(revisions.outdatedKeys({ config })).toEqual([]);
});

it.each<[Json, Json, Json, string[]]>([
  [{ max_deliver: -1 }, { max_deliver: 20 }, { max_deliver: 20 }, ['max_deliver']],
  [{}, { max_deliver: 10 }, { max_deliver: 10 }, ['max_deliver']],
  [{ max_deliver: 10 }, { max_deliver: 10 }, { max_deliver: 10 }, []],
  [{}, { deliver_policy: 'new' }, { deliver_policy: 'new' }, ['deliver_policy']],
  [{ max_deliver: -5 }, { max_deliver: -1 }, { max_deliver: -1 }, []],
  [{}, { max_ack_pending: 50 }, {}, ['max_ack_pending']],
  [{}, { ack_wait: 30e9 }, {}, ['ack_wait']],
  [{}, { of_one_version: 1 }, {}, []],
  [{ metadata: { space: '' } }, { metadata: { space: '' } }, {}, ['metadata']],
])('a consumer that is sent %j, confirms %j and reports %j', (sent, answer, reported, keys) => {
  expect(changedSettings(reported, wantedSettings(sent, answer), sent)).toEqual(keys);
});

it('each wildcard of a new subject gets a token of its own', () => {
  expect(filled('s.*.x*.>', 'a', true)).toBe('s.a.x*.a-2');
});

it('a key of a source that the server drops is one that it does not know', () => {
  expect(ignoredKey(source('a'), { sources: [{ name: 'O' }] })).toBe('sources[0].filter_subject');
  expect(ignoredKey(source('a'), source('b'))).toBeUndefined();
});
