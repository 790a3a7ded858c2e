/**
 * A journal syncs what its mode promises before it acknowledges a write, recovers every completed
 * write, and refuses damage. docs/journals.md; storage/checked-journal.ts makes the comparisons.
 */
import { ofLife } from './invariant.js';

export const journalDurability = ofLife('journal durability', ({ node }, say) => ({
  journalViolated: (text) => say(`the journal of ${node.member} ${text}`),
}));
