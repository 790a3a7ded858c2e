/**
 * A store knows which stream it copies: the stream's identity is applied before anything moves the
 * last sequence. Otherwise nobody could recognise another stream that took the name later.
 * docs/mirror.md, rule 12.
 */
import { ofLife } from './invariant.js';

export const identityFirst = ofLife('identity first', ({ node }, say) => ({
  stands({ store: { lastSeq, identity } }) {
    if (lastSeq === 0 || identity !== null) return;
    say(`${node.member} is at ${lastSeq} and knows of no stream that it copies`);
  },
}));
