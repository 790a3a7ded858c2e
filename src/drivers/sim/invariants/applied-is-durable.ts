/**
 * A replica applies only entries that its own disk holds, so that everything it has shown to others
 * is there after a crash. docs/mirror.md; etcd async_storage_writes_append_aba_race (a write that
 * completes late proves nothing for the entry that replaced the written one).
 */
import { ofLife } from './invariant.js';

export const appliedIsDurable = ofLife('applied is durable', ({ node }, say) => ({
  apply({ index, term }) {
    const held = node.disk.termAt(index);
    if (held === term) return;
    const holds = held === undefined ? `ends at ${node.disk.lastIndex}` : `has one of term ${held}`;
    say(`${node.member} applied entry ${index} of term ${term}, its disk ${holds}`);
  },
}));
