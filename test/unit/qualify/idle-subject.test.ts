import { expect, it, vi } from 'vitest';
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

it.each([
  [10, { max_msgs_per_subject: 5 }, 7],
  [6, { max_msgs_per_subject: 5 }, 6],
  [10, { max_msgs_per_subject: 20 }, 0],
  [10, { max_msgs_per_subject: 5, max_msgs: 100 }, 0],
])(
  'a stream that refuses at %i of a subject, and later has %j, gets %i',
  async (limit, changes, length) => {
    const config = {
      name: 'S',
      discard: 'new',
      discard_new_per_subject: true,
      max_msgs_per_subject: limit,
    };
    const publisher = { hasOwnSubjects: true, nextSubject: () => 's', send: vi.fn() };
    await overfillIdleSubject({ config, publisher: publisher as never }, [
      config,
      { ...config, ...changes },
    ]);
    expect(publisher.send).toHaveBeenCalledTimes(length);
  },
);
