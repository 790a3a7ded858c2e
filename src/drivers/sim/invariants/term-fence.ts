/**
 * A replica accepts a proposal only if the proposal names the term that the replica leads now.
 * docs/mirror.md, rule 3; nats-server pull request 8370 (case B2).
 */
import { ofLife } from './invariant.js';

export const termFence = ofLife('term fence', (life, say) => ({
  propose({ term, refused }) {
    if (refused !== null || life.leads === term) return;
    const role = life.leads === null ? 'does not lead' : `leads term ${life.leads}`;
    say(`${life.node.member} accepted a proposal of term ${term} and ${role}`);
  },
}));
