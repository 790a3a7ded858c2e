/**
 * Reads a stream that has sources, from its first message to its current last. It keeps only a few
 * numbers for each source.
 */
import { messagesOf } from '../../nats/jetstream/batches.js';
import { batchesOf } from '../../nats/jetstream/stream-reader.js';
import { readLeader } from '../reading.js';
import { factsUnlessAbsent, type Side } from '../resolve-streams.js';
import type { Source } from './source-config.js';
import { sourcedOf } from './sourced-messages.js';
import type { StreamFacts } from '../stream-facts.js';

export class Gathering {
  readonly side: Side;
  readonly sources: readonly Source[];
  readonly #bytesPerSecond: number | null;
  #facts: StreamFacts;
  #readTo = 0;

  constructor(
    side: Side,
    facts: StreamFacts,
    sources: readonly Source[],
    bytesPerSecond: number | null,
  ) {
    this.side = side;
    this.sources = sources;
    this.#facts = facts;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** The facts from the last reading. */
  get facts(): StreamFacts {
    return this.#facts;
  }

  /** Reads the messages that arrived since the last call. Errors: timeout, originRefused. */
  async follow(): Promise<void> {
    const { side, sources } = this;
    this.#facts = await factsUnlessAbsent(side);
    const to = this.#facts.state.last_seq;
    if (to <= this.#readTo) return;
    const range = { first: this.#readTo + 1, last: to };
    const options = { bytesPerSecond: this.#bytesPerSecond };
    for await (const batch of batchesOf(await readLeader(side, this.#facts, range, options))) {
      for (const { seq, headers } of messagesOf(batch)) {
        const sourced = sourcedOf(headers);
        if (sourced === null) continue;
        for (const { isWanted, lives } of sources)
          if (isWanted(sourced)) lives.add(seq, sourced.seq);
      }
    }
    this.#readTo = to;
  }
}
