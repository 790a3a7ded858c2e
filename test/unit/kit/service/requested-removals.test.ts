import { expect, it } from 'vitest';
import { StreamMessage } from '../../../../src/kit/service/messages.js';
import { StreamRecord } from '../../../../src/kit/service/records.js';
import { RequestedRemovals } from '../../../../src/kit/service/requested-removals.js';

const SUBJECTS = ['a', 'a', '$KV.B.tea', '$O.B.C.x1', '$O.B.M.x1'];
const bytesOf = (value: object): Buffer => Buffer.from(JSON.stringify(value));

it.each([
  ['PURGE', {}, { purged: 0 }, []],
  ['PURGE', { filter: 'a' }, { purged: 1 }, [2]],
  ['PURGE', { filter: 'a', keep: 1 }, { purged: 1 }, [1]],
  ['PURGE', { filter: '$KV.B.tea' }, { purged: 1 }, []],
  ['PURGE', { filter: '$KV.B.>' }, { purged: 1 }, [3]],
  ['PURGE', { filter: '$O.B.C.x1' }, { purged: 1 }, []],
  ['PURGE', { filter: '$O.B.>' }, { purged: 2 }, [4, 5]],
  ['MSG.DELETE', { seq: 2 }, {}, [2]],
  ['MSG.DELETE', { seq: 2 }, { success: false }, []],
])('%s %j of a service with the response %j destroys %j', (verb, request, response, seqs) => {
  const record = new StreamRecord();
  for (const [at, subject] of SUBJECTS.entries()) {
    const fields = { seq: at + 1, subject, body: new Uint8Array(), headers: {}, atMs: 0 };
    record.add(new StreamMessage(fields), 'stream');
  }
  const removals = new RequestedRemovals(() => record);
  const frame = { subject: `$JS.API.STREAM.${verb}.S`, payload: bytesOf(request) };
  removals.add('service', frame, bytesOf({ success: true, ...response }));
  expect([1, 2, 3, 4, 5].filter((seq) => removals.by('service', 'S').has(seq))).toEqual(seqs);
});
