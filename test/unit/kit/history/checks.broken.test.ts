import {
  checkCounter,
  checkQueue,
  checkRegister,
  checkSet,
  checkUniqueIds,
  recordHistory,
  type History,
  type OperationKind,
  type RecorderOptions,
} from '../../../../src/index.js';
import { expect } from '../../../../src/kit/vitest/index.js';
import {
  brokenSystems,
  outcomeOfMatcher,
  outcomeOfReport,
  type Outcome,
} from '../../../support/broken-systems.js';
import { history, sequential } from '../../../support/histories.js';

const CHECKERS = {
  toBeLinearizable: checkRegister,
  toBehaveAsCounter: checkCounter,
  toBehaveAsSet: checkSet,
  toBehaveAsQueue: checkQueue,
  toHaveUniqueIds: checkUniqueIds,
};
type Check = (calls: History, options?: object) => Promise<Outcome>;

/** Gives the outcome on which a matcher and its checker agree. */
function checkWith(matcher: keyof typeof CHECKERS): Check {
  return async (calls, options) => {
    const outcome = await outcomeOfMatcher(calls, (is) =>
      is[matcher as 'toBeLinearizable'](options),
    );
    expect(outcomeOfReport(CHECKERS[matcher](calls, options))).toBe(outcome);
    return outcome;
  };
}

const _ = undefined;
const down = (): Promise<unknown> => Promise.reject(new Error('down'));

/** @param empty  what a read returns before any change */
function idleServices(check: Check, change: OperationKind, read: OperationKind, empty: unknown) {
  const record = async (answer: () => unknown, options?: RecorderOptions): Promise<Outcome> => {
    const calls = recordHistory(options);
    await calls.call(change, 'a', 1, down);
    await calls.call(read, 'a', answer);
    return check(calls);
  };
  return {
    'no calls': () => check(recordHistory()),
    'every call failed': () => record(down),
    'every change failed': () => record(() => empty),
    'every change was refused': () => record(() => empty, { didNotHappen: () => true }),
  };
}

const register = checkWith('toBeLinearizable');

async function withOpenCall(options?: RecorderOptions): Promise<Outcome> {
  const calls = recordHistory(options);
  await calls.call('write', 'a', 1, () => 1);
  await calls.call('read', 'a', () => 1);
  void calls.call('read', 'a', () => new Promise(() => undefined));
  return register(calls);
}

brokenSystems(['checkRegister', 'toBeLinearizable'], {
  correct: {
    'a set in another order': () =>
      register(
        sequential([
          ['write', new Set([1, 2])],
          ['read', _, new Set([2, 1])],
        ]),
      ),
    'a map in another order': () =>
      register(
        sequential([
          ['write', new Map().set('a', 1).set('b', 2)],
          ['read', _, new Map().set('b', 2).set('a', 1)],
        ]),
      ),
    'an initial value that is only read': () =>
      register(sequential([['read', _, 5]]), { initial: 5 }),
    'a call that is left open on purpose': () => withOpenCall({ inProgress: 'allowed' }),
  },
  broken: {
    'a stale read': () =>
      register(
        sequential([
          ['write', 1],
          ['write', 2],
          ['read', _, 1],
        ]),
      ),
    'a cas that fails without a reason': () =>
      register(
        sequential([
          ['write', 1],
          ['cas', [1, 2], false],
        ]),
      ),
    'a key that looks like two fields': () =>
      register(
        sequential([
          ['write', { a: 1, b: 2 }],
          ['read', _, { 'a: 1, b': 2 }],
        ]),
      ),
  },
  nothingHappened: idleServices(register, 'write', 'read', null),
  undecidable: {
    'a call that nobody awaited': () => withOpenCall(),
    'each write stores the initial value': () =>
      register(
        sequential([
          ['write', _],
          ['read', _, null],
        ]),
      ),
    'failed compare-and-sets expect what only the other one would have written': () =>
      register(
        sequential([
          ['write', 1],
          ['cas', [2, 3], false],
          ['cas', [3, 2], false],
        ]),
      ),
    'only a compare-and-set that cannot succeed follows the write': () =>
      register(
        sequential([
          ['write', 1],
          ['cas', [5, 6], false],
        ]),
      ),
  },
});

const counter = checkWith('toBehaveAsCounter');

brokenSystems(['checkCounter', 'toBehaveAsCounter'], {
  correct: {
    'an addition whose response was lost': () =>
      counter(
        history([
          [0, null, 'add'],
          [2, 3, 'read', _, 1],
        ]),
      ),
  },
  broken: {
    'a retry that counts twice': () =>
      counter(
        history([
          [0, null, 'add'],
          [2, 3, 'read', _, 2],
        ]),
      ),
  },
  nothingHappened: idleServices(counter, 'add', 'read', 0),
  undecidable: {
    'only zero is added': () =>
      counter(
        sequential([
          ['add', 0],
          ['read', _, 0],
        ]),
      ),
  },
});

const set = checkWith('toBehaveAsSet');

brokenSystems(['checkSet', 'toBehaveAsSet'], {
  correct: {
    'elements in any order': () =>
      set(
        sequential([
          ['add', 1],
          ['add', 2],
          ['read', _, [2, 1]],
        ]),
      ),
  },
  broken: {
    'an element that is missing for a while': () =>
      set(
        sequential([
          ['add', 1],
          ['read', _, []],
          ['read', _, [1]],
        ]),
      ),
  },
  nothingHappened: idleServices(set, 'add', 'read', []),
});

const queue = checkWith('toBehaveAsQueue');
const AT_LEAST_ONCE = { duplicates: 'allowed' };
const OVERTAKEN = sequential([
  ['enqueue', 1],
  ['enqueue', 2],
  ['dequeue', _, 2],
  ['dequeue', _, 1],
]);
const failedDequeueAt = (ms: number) => history([[ms, null, 'dequeue']]);

brokenSystems(['checkQueue', 'toBehaveAsQueue'], {
  correct: {
    'a slow worker and a redelivery': () =>
      queue(
        history([
          [0, 1, 'enqueue', 1],
          [2, 20, 'dequeue', _, 1],
          [4, 5, 'dequeue'],
          [10, 11, 'dequeue', _, 1],
        ]),
        AT_LEAST_ONCE,
      ),
    'a redelivery after a failed dequeue': () =>
      queue([...OVERTAKEN, ...failedDequeueAt(3)], AT_LEAST_ONCE),
  },
  broken: {
    'overtaking before a failed dequeue': () =>
      queue([...OVERTAKEN, ...failedDequeueAt(1_000)], AT_LEAST_ONCE),
    'a loss before a failed dequeue': () =>
      queue([...sequential([['enqueue', 1], ['dequeue']]), ...failedDequeueAt(1_000)]),
  },
  nothingHappened: idleServices(queue, 'enqueue', 'dequeue', null),
});

const ids = checkWith('toHaveUniqueIds');
const issued = (...all: unknown[]) => ids(sequential(all.map((id) => ['generate', _, id])));

brokenSystems(['checkUniqueIds', 'toHaveUniqueIds'], {
  correct: { 'distinct ids': () => issued(1, 2, 3) },
  broken: {
    'a counter that starts again': () => issued(1, 2, 1),
    'a response without an id': () => issued(1, 2, _),
  },
  nothingHappened: idleServices(ids, 'generate', 'generate', 1),
});
