/**
 * However long a round trip takes, a leader sends no chunk while the last one is still on its way,
 * and repeats no large probe before the follower has responded to one. docs/journals.md.
 */
import type { Member } from '../../../base/member.js';
import type { Replica } from '../../../core/replica/replica.js';
import { ofRun } from './invariant.js';

const SMALL_PROBE_BYTES = 4 * 1024;

/** A chunk that its follower has not read, and the state in which it cannot have been lost. */
interface Unread {
  readonly term: number;
  readonly receiver: Replica | null;
  readonly linkFaults: number | null;
}

export const bytesSentOnce = ofRun('bytes sent once', (run) => {
  const unread = new Map<Member, Unread>();
  return ({ node }, say) => {
    /** By follower: where the last append with entries began, until it answers one. */
    const unanswered = new Map<Member, number>();
    return {
      role: () => unanswered.clear(),
      reads(message) {
        const { type, from } = message;
        if (type === 'install' && message.chunk !== null) unread.delete(node.member);
        else if (type === 'appendReply' || type === 'installReply') unanswered.delete(from);
      },
      sent(message) {
        const { type, from, to, term } = message;
        if (type === 'append' && message.entries.length > 0) {
          const { prevIndex, entries } = message;
          if (unanswered.get(to) !== prevIndex) return void unanswered.set(to, prevIndex);
          const bytes = entries.reduce((sum, entry) => sum + entry.bytes.length, 0);
          if (bytes > SMALL_PROBE_BYTES)
            say(`${from} sends ${to} the ${bytes} bytes after entry ${prevIndex} again`);
        } else if (type === 'install' && message.chunk !== null) {
          const before = unread.get(to);
          const [receiver, linkFaults] = [run.nodeOf(to).replica, run.linkFaults(from, to)];
          unread.set(to, { term, receiver, linkFaults });
          if (receiver === null || linkFaults === null || before?.term !== term) return;
          if (before.receiver !== receiver || before.linkFaults !== linkFaults) return;
          say(`${from} sends ${to} a chunk while the last one is on its way`);
        }
      },
    };
  };
});
