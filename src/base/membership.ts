/** The members of a cluster, and their encoding in logs and journals. */
import type { Member } from './member.js';

export interface Membership {
  /** How many changes led here from the founders. */
  readonly version: number;
  readonly voters: readonly Member[];
  /** They get the log, and count neither for commits nor for elections. */
  readonly learners: readonly Member[];
}

export function founding(voters: readonly Member[]): Membership {
  return { version: 0, voters, learners: [] };
}

export function everyoneIn({ voters, learners }: Membership): Member[] {
  return [...voters, ...learners];
}

/** Whether more than half of the voters pass the test. */
export function isMajority(voters: readonly Member[], test: (voter: Member) => boolean): boolean {
  let passed = 0;
  for (const voter of voters) if (test(voter)) passed++;
  return passed * 2 > voters.length;
}

/** JSON in ASCII, filled with spaces to a multiple of 8 bytes: later records stay aligned. */
export function encodeMembership({ version, voters, learners }: Membership): Uint8Array {
  const text = JSON.stringify({ version, voters, learners });
  return new TextEncoder().encode(text.padEnd(Math.ceil(text.length / 8) * 8));
}

export function decodeMembership(bytes: Uint8Array): Membership {
  return JSON.parse(new TextDecoder().decode(bytes)) as Membership;
}

/** How many members may be lost permanently while a majority is left. */
export function toleratedOf(replicas: number): number {
  return Math.floor((replicas - 1) / 2);
}
