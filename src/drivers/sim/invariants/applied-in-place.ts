/**
 * Every applied command, skip or message, followed the last sequence or was seen before. None lay
 * beyond it. docs/mirror.md, rule 6; nats-server stream.go, processSkipMsg.
 */
import { ofLife } from './invariant.js';

export const appliedInPlace = ofLife('applied in place', ({ node }, say) => ({
  apply({ index, mismatched }) {
    if (mismatched === 0) return;
    say(`${node.member}: ${mismatched} commands of entry ${index} lay beyond the last sequence`);
  },
}));
