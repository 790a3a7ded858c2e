import { expect, it } from 'vitest';
import { overfillIdleSubject } from '../../../src/qualify/idle-subject.js';

it.each([
  [[{ max_msgs_per_subject: 5 }], 7],
  [[{ max_msgs_per_subject: 10 }, { max_msgs_per_subject: 5 }], 12],
  [[{}, { max_msgs_per_subject: 3 }], 5],
  [[{ max_msgs_per_subject: 2 }], 0],
  [[{ max_msgs_per_subject: 1_000 }], 0],
  [[{ max_msgs_per_subject: 5, max_msgs: 10, discard: 'new' }], 0],
  [[{}], 0],
])('with %j, one subject gets %i messages', async (configs, length) => {
  const sent: string[] = [];
  const publisher = {
    hasOwnSubjects: true,
    nextSubject: () => `s.${sent.length}`,
    send: (subject: string) => sent.push(subject),
  };
  await overfillIdleSubject({ config: { name: 'S' }, publisher: publisher as never }, configs);
  expect(sent).toEqual(Array.from({ length }, () => 's.0'));
});
