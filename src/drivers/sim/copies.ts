/**
 * Copies of everything that crosses a link of the simulation, bytes included, so that two ends
 * never share memory. A copy names each field in the order in which the original was built. A copy
 * made by spreading would have an object layout of its own. The engine forgets such a layout with
 * the run, and then recompiles all code that reads it.
 */
import type { ConductorOrder, MemberView } from '../../core/election/conductor.js';
import type {
  Opening,
  OriginCommand,
  OriginFrame,
  OriginIdentity,
} from '../../core/mirror/types.js';
import type { Batch, Chunk, Entry, Message } from '../../core/raft/types.js';
import type { SimMemory } from './memory.js';

/** @param memory  the memory of the receiving member */
export function copyMessage(message: Message, memory: SimMemory): Message {
  const { type, from, to, term } = message;
  switch (type) {
    case 'append': {
      const { prevIndex, prevTerm, commit, released } = message;
      const entries = copyEntries(message.entries, memory);
      return { type, from, to, term, prevIndex, prevTerm, commit, released, entries };
    }
    case 'appendReply': {
      const { accepted, index, hintIndex, hintTerm } = message;
      return { type, from, to, term, accepted, index, hintIndex, hintTerm };
    }
    case 'install':
      return {
        type,
        from,
        to,
        term,
        round: message.round,
        chunk: copyChunk(message.chunk, memory),
      };
    case 'installReply': {
      const { round, index, position } = message;
      return { type, from, to, term, round, index, position };
    }
    case 'heartbeat': {
      const { commit, released } = message;
      return { type, from, to, term, commit, released };
    }
    case 'vote': {
      const { pre, ordered, lastIndex, lastTerm } = message;
      return { type, from, to, term, pre, ordered, lastIndex, lastTerm };
    }
    case 'voteReply': {
      const { pre, granted } = message;
      return { type, from, to, term, pre, granted };
    }
    case 'heartbeatReply':
    case 'timeoutNow':
      return { type, from, to, term };
  }
}

function copyChunk(chunk: Chunk | null, memory: SimMemory): Chunk | null {
  if (chunk === null) return null;
  const { index, term, hash, membership, after, commands } = chunk;
  return { index, term, hash, membership, after, commands: copyBatch(commands, memory) };
}

function copyBatch({ count, bytes }: Batch, memory: SimMemory): Batch {
  return { count, bytes: memory.copy(bytes) };
}

function copyEntries(entries: readonly Entry[], memory: SimMemory): Entry[] {
  const copies: Entry[] = [];
  for (const { term, index, kind, count, bytes } of entries) {
    copies.push({ term, index, kind, count, bytes: memory.copy(bytes) });
  }
  return copies;
}

export function copyCommand(command: OriginCommand): OriginCommand {
  const { type } = command;
  const opening = copyOpening(command.opening);
  switch (type) {
    case 'open':
      return { type, opening, startSeq: command.startSeq };
    case 'close':
      return { type, opening };
    case 'credit':
      return { type, opening, deliverySeq: command.deliverySeq };
  }
}

/** @param memory  the memory of the receiving member */
export function copyFrame(frame: OriginFrame, memory: SimMemory): OriginFrame {
  const { type } = frame;
  const opening = copyOpening(frame.opening);
  switch (type) {
    case 'deliver': {
      const { deliverySeq, count, pending } = frame;
      return { type, opening, deliverySeq, count, pending, bytes: memory.copy(frame.bytes) };
    }
    case 'opened': {
      const { startsAfter, last, pending } = frame;
      const identity = copyIdentity(frame.identity);
      return { type, opening, identity, startsAfter, last, pending };
    }
    case 'refused':
      return { type, opening, error: { ...frame.error } };
    case 'heartbeat':
      return { type, opening, lastDeliverySeq: frame.lastDeliverySeq };
  }
}

export function copyView(view: MemberView): MemberView {
  const { member, role, term, leader, lastIndex, lastTerm, hears, voters } = view;
  return { member, role, term, leader, lastIndex, lastTerm, hears: hears.slice(), voters };
}

export function copyOrder(order: ConductorOrder): ConductorOrder {
  const { type, to } = order;
  if (type === 'probe') return { type, to };
  return { type, to, term: order.term, deadLeader: order.deadLeader };
}

function copyOpening({ member, term, generation }: Opening): Opening {
  return { member, term, generation };
}

/** A spoilt answer may have no identity. */
function copyIdentity(identity: Partial<OriginIdentity> | undefined): OriginIdentity {
  return { name: identity?.name, created: identity?.created } as OriginIdentity;
}
