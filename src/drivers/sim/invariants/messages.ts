/** Checks and texts about messages that several invariants share. */
import type { Opening } from '../../../core/mirror/types.js';
import type { Message } from '../../../core/raft/types.js';

/** Whether the sender is in the term that it names. A pre-vote and its grant name another term. */
export function isInItsTerm(message: Message): boolean {
  if (message.type === 'vote') return !message.pre;
  return message.type !== 'voteReply' || !message.pre || !message.granted;
}

/** Whether a member in term `own` takes the message for its leader's, unless it leads itself. */
export function isOfLeader({ type, term }: Message, own: number): boolean {
  return (type === 'append' || type === 'install' || type === 'heartbeat') && term >= own;
}

export function openingText({ member, term, generation }: Opening): string {
  return `${member}'s consumer ${generation} of term ${term}`;
}
