/**
 * A leader sends each follower as much as its window allows, and no more. Until the logs are known
 * to match, it sends one probe or chunk for each response. After that it sends no entry twice,
 * unless the follower refuses. Raft dissertation, section 10.2.2; etcd/raft, tracker.Progress.
 */
import type { Member } from '../../../base/member.js';
import type { RaftLimits } from '../../../core/raft/options.js';
import type { AppendReply, AppendRequest } from '../../../core/raft/types.js';
import type { LogView } from '../../../core/replica/replica.js';
import { isAnswerToLeader } from './followers.js';
import { ofLife } from './invariant.js';
import { votesWith } from './voters.js';

export const flowControl = ofLife('flow control', (life, say) => {
  const flows = new Map<Member, Flow>();
  const judge = (to: Member, fault: string | null): void => {
    if (fault !== null && votesWith(life, to)) say(`${life.node.member} sends ${to} ${fault}`);
  };
  return {
    role: () => flows.clear(),
    reads(message, replica) {
      const flow = isAnswerToLeader(message, replica) ? flows.get(message.from) : undefined;
      if (message.type === 'appendReply') flow?.replied(message);
      else if (message.type === 'installReply') flow?.installed(message.index);
      else flow?.beats(replica.log.lastIndex);
    },
    sent(message) {
      const { type, to } = message;
      if (type !== 'append' && type !== 'install') return;
      if (!flows.has(to)) flows.set(to, new Flow(life.run.limits));
      const flow = flows.get(to)!;
      judge(
        to,
        type === 'append' ? flow.appends(message) : flow.installs(message.chunk?.index ?? null),
      );
    },
    worked({ log }) {
      if (life.leads !== null) flows.forEach((flow, to) => judge(to, flow.rests(log)));
    },
  };
});

/** The traffic to one follower. Methods that check return what is wrong, or null. */
class Flow {
  readonly #limits: RaftLimits;
  /** `unknown`: around a chunk, messages do not show which of the other two the leader does. */
  #mode: 'probing' | 'streaming' | 'unknown' = 'probing';
  #held = 0;
  #sent = 0;
  #flights: { readonly last: number; readonly bytes: number }[] = [];
  #mayRewind = true;
  /** The index after which the last append began, and the highest that the next probe may name. */
  #probed = 0;
  #probeMax = Infinity;
  #isAnswered = true;
  #isOwed = false;
  #chunkIndex: number | null = null;

  constructor(limits: RaftLimits) {
    this.#limits = limits;
  }

  replied({ accepted, index, hintIndex }: AppendReply): void {
    this.#isAnswered = true;
    if (accepted) {
      if (index >= this.#held) this.#mode = 'streaming';
      else if (this.#mode === 'probing') this.#mode = 'unknown';
      return this.#holds(index);
    }
    if (index <= this.#held) return;
    if (this.#mode === 'streaming' || (this.#mode === 'probing' && index === this.#probed)) {
      this.#probeMax = Math.max(this.#held, hintIndex);
      this.#probed = -1;
    }
    this.#mode = 'probing';
    this.#mayRewind = true;
  }

  installed(index: number): void {
    this.#lostTrack();
    this.#isAnswered = true;
    this.#holds(index);
  }

  beats(lastIndex: number): void {
    this.#isAnswered = true;
    this.#isOwed = this.#held < lastIndex;
  }

  installs(chunkIndex: number | null): string | null {
    this.#chunkIndex = chunkIndex;
    // The log has dropped everything that is under way, so the window starts empty.
    this.#flights = [];
    this.#lostTrack();
    return this.#asks();
  }

  appends({ prevIndex, entries }: AppendRequest): string | null {
    const bytes = entries.reduce((sum, entry) => sum + entry.bytes.length, 0);
    if (prevIndex !== this.#sent) this.#flights = [];
    const fault = this.#misplaced(prevIndex, entries.length);
    this.#isOwed = false;
    // Appends may follow a chunk at once. If the log outruns them, the leader asks again.
    this.#isAnswered ||= prevIndex === this.#chunkIndex;
    this.#chunkIndex = null;
    this.#mayRewind = this.#mode !== 'streaming';
    this.#probed = prevIndex;
    this.#probeMax = Infinity;
    this.#sent = prevIndex + entries.length;
    if (entries.length > 0) this.#flights.push({ last: this.#sent, bytes });
    const isLarge = entries.length > 1 && bytes > this.#limits.appendBytesMax;
    return isLarge ? `an append of ${bytes} bytes` : fault;
  }

  rests(log: LogView): string | null {
    if (this.#isOwed) return 'nothing, although it answers and lacks entries';
    if (this.#mode !== 'streaming' || this.#sent >= log.lastIndex || this.#mayRewind) return null;
    const waits = log.entry(this.#sent + 1) !== undefined && this.#hasRoom();
    return waits ? `nothing after entry ${this.#sent}, although the window has room` : null;
  }

  #misplaced(after: number, entries: number): string | null {
    if (this.#mode === 'unknown') return null;
    if (this.#mode === 'probing') {
      return after > this.#probeMax ? `a probe at ${after}, beyond its hint` : this.#asks();
    }
    if (after < this.#held || (after !== this.#sent && !this.#mayRewind)) {
      return `entries after ${after}, and had reached ${this.#sent}`;
    }
    return entries > 0 && !this.#hasRoom() ? 'more than the window holds' : null;
  }

  #asks(): string | null {
    const isAnswered = this.#isAnswered;
    this.#isAnswered = false;
    return isAnswered ? null : 'a second probe or chunk before any answer';
  }

  #lostTrack(): void {
    this.#mode = 'unknown';
    this.#mayRewind = true;
    this.#isOwed = false;
    this.#probeMax = Infinity;
  }

  #holds(index: number): void {
    this.#held = Math.max(this.#held, index);
    this.#sent = Math.max(this.#sent, index);
    this.#probeMax = Infinity;
    while (this.#flights.length > 0 && this.#flights[0]!.last <= index) this.#flights.shift();
  }

  #hasRoom(): boolean {
    const { inflightAppendsMax, inflightBytesMax } = this.#limits;
    if (this.#flights.length >= inflightAppendsMax) return false;
    return this.#flights.reduce((sum, { bytes }) => sum + bytes, 0) < inflightBytesMax;
  }
}
