/**
 * A new leader asks the origin for a consumer only once the no-op of its own term is applied. By
 * then its store holds everything that earlier leaders left in its log, and the consumer begins
 * after all of it. docs/mirror.md, rule 8; raft paper, section 8.
 */
import { ofLife } from './invariant.js';

export const ownNoopFirst = ofLife('own no-op first', ({ run }, say) => {
  /** The term of the last applied entry. The first entry of a term is its leader's no-op. */
  let applied = 0;
  return {
    apply: ({ term }) => (applied = term),
    requested({ opening: { member, term } }) {
      if (applied >= term || !run.hasRaft) return;
      say(`${member} asked for a consumer in term ${term}, applied up to entries of ${applied}`);
    },
  };
});
