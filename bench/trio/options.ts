/** The options of a replica in a trio. */
import type { Hasher } from '../../src/base/hasher.js';
import type { Member } from '../../src/base/member.js';
import { createPrng } from '../../src/base/prng.js';
import type { ReplicaOptions } from '../../src/core/replica/replica.js';
import { MEMBERS } from './protocol.js';

export function optionsOf(member: Member, hasher: Hasher): Omit<ReplicaOptions, 'journal'> {
  return {
    member,
    members: MEMBERS,
    hasher,
    prng: createPrng(1).fork(member),
    // Only one member ever campaigns, and it stays leader on a busy machine.
    timers: member === MEMBERS[0],
    checkQuorum: false,
    skip: 'entries',
    timeScale: 1,
    allocate: (size) => new Uint8Array(size),
  };
}
