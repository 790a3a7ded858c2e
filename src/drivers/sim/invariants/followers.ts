/** The answers that a leader has read from its followers in its term. */
import type { Member } from '../../../base/member.js';
import type { Message } from '../../../core/raft/types.js';
import type { Replica } from '../../../core/replica/replica.js';

export interface Follower {
  /** The highest index that it acknowledged. */
  acknowledged: number;
  /** The same, or the index that it reported as applied if that is higher. */
  holds: number;
  /** The tick of its last answer. */
  answeredAt: number;
}

export class Followers {
  readonly #byMember = new Map<Member, Follower>();

  of(member: Member): Follower {
    let follower = this.#byMember.get(member);
    if (follower === undefined) {
      follower = { acknowledged: 0, holds: 0, answeredAt: -Infinity };
      this.#byMember.set(member, follower);
    }
    return follower;
  }

  reads(message: Message, replica: Replica): void {
    if (!isAnswerToLeader(message, replica)) return;
    const follower = this.of(message.from);
    follower.answeredAt = replica.ticks;
    if (message.type === 'appendReply' && message.accepted) {
      follower.acknowledged = Math.max(follower.acknowledged, message.index);
    } else if (message.type !== 'installReply') return;
    follower.holds = Math.max(follower.holds, message.index);
  }
}

export function isAnswerToLeader({ type, term }: Message, { log }: Replica): boolean {
  const isAnswer = type === 'appendReply' || type === 'heartbeatReply' || type === 'installReply';
  return isAnswer && log.role === 'leader' && term === log.term;
}
