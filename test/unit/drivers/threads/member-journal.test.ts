/** What the journal of a thread takes, refuses and keeps waiting. */
import { afterEach, beforeEach, describe, expect, it, vi, type Mock } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';
import { MemberJournal } from '../../../../src/drivers/threads/member-journal.js';
import { entry, write } from '../../../support/core/journals.js';

const hasher = await loadHasher();

describe('threads: the journal of a member', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  interface Stage {
    readonly journal: MemberJournal;
    readonly ended: string[];
    readonly slow: { ms: number };
    readonly delayed: Mock<() => void>;
  }

  function stage(): Stage {
    const ended: string[] = [];
    const delayed = vi.fn<() => void>();
    const slow = { ms: 0 };
    const journal = new MemberJournal({
      place: null,
      hasher,
      slowMs: () => slow.ms,
      delayed,
      completed: (ticket, error) => {
        ended.push(`${ticket} ${error?.code ?? 'durable'}`);
      },
      diskFailed: () => undefined,
      wake: () => undefined,
      exit: () => {
        throw new Error('ended');
      },
    });
    return { journal, ended, slow, delayed };
  }

  it('refuses the given number of writes, starting with the next', () => {
    const { journal, ended } = stage();
    journal.write(write(1, []));
    journal.refuse(1);
    for (const ticket of [2, 3]) journal.write(write(ticket, []));
    expect(ended).toEqual(['1 durable', '2 writeFailed', '3 durable']);
  });

  it('full: writes wait in order until the last fault that fills it is over', () => {
    const { journal, ended, delayed } = stage();
    journal.fill(100);
    journal.fill(300);
    expect(delayed).not.toHaveBeenCalled();
    for (const ticket of [1, 2]) journal.write(write(ticket, []));
    vi.advanceTimersByTime(299);
    expect(ended).toEqual([]);
    vi.advanceTimersByTime(1);
    expect(ended).toEqual(['1 durable', '2 durable']);
    expect(delayed).toHaveBeenCalledTimes(2);
  });

  it('slow: completions are late, and stay in order when the fault is over', () => {
    const { journal, ended, slow, delayed } = stage();
    slow.ms = 50;
    journal.write(write(1, []));
    expect(delayed).toHaveBeenCalledOnce();
    slow.ms = 0;
    journal.write(write(2, []));
    expect(ended).toEqual([]);
    vi.advanceTimersByTime(50);
    expect(ended).toEqual(['1 durable', '2 durable']);
  });

  it('a torn tail: the thread ends at the next write of entries, not before', () => {
    const { journal, ended } = stage();
    journal.tearNext();
    journal.write(write(1, []));
    expect(() => {
      journal.write(write(2, [entry(1)]));
    }).toThrow('ended');
    expect(ended[0]).toBe('1 durable');
  });

  it('closed: nothing is written any more', () => {
    const { journal, ended } = stage();
    journal.fill(100);
    journal.write(write(1, []));
    journal.close();
    expect([vi.getTimerCount(), ended]).toEqual([0, []]);
  });
});
