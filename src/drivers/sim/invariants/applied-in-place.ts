/**
 * Every applied command, skip or message, followed the last sequence or was seen before. None lay
 * beyond it. docs/mirror.md, rule 6; nats-server stream.go, processSkipMsg.
 */
import { counted } from '../../../base/text.js';
import { ofLife } from './invariant.js';

export const appliedInPlace = ofLife('applied in place', ({ node }, say) => ({
  apply({ index, mismatched }) {
    if (mismatched === 0) return;
    const commands = counted(mismatched, 'command');
    say(`${node.member}: ${commands} of entry ${index} lay beyond the last sequence`);
  },
}));
