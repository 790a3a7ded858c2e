/**
 * A mirror's state in one term. Each leadership gets a new object, so that two of one member
 * are never taken for one (case B2). It outlives openings: batches that an earlier opening proposed
 * stand before ours in the log.
 */
import { LockstepError, toErrorData, type ErrorData } from '../../base/errors.js';
import type { Outbox } from './outbox.js';
import type { MirrorPorts, Proposal } from './ports.js';
import type { OriginIdentity } from './types.js';

export class Leadership {
  readonly #term: number;
  readonly #ports: MirrorPorts;
  readonly #outbox: Outbox;
  #skipsAccepted: number;
  /** The first message of the stream, if this leadership proposed it. */
  #firstMessage: number | null = null;
  #acceptedIdentity: OriginIdentity | null = null;

  constructor(term: number, skipsBefore: number, ports: MirrorPorts, outbox: Outbox) {
    this.#term = term;
    this.#skipsAccepted = skipsBefore;
    this.#ports = ports;
    this.#outbox = outbox;
  }

  get term(): number {
    return this.#term;
  }

  get skipsAccepted(): number {
    return this.#skipsAccepted;
  }

  /**
   * The last sequence that a reset may pass over: the one before the stream's first message, applied
   * or only accepted. A reset that reached further would be out of place.
   */
  get leadingGapEnd(): number {
    if (this.#firstMessage !== null) return this.#firstMessage - 1;
    return this.#ports.storeMessages() > 0 ? 0 : Infinity;
  }

  /**
   * The origin that the store copies, or will once what this leadership proposed is applied: until
   * then a second answer must not bring another origin's messages in behind the first one's.
   */
  get identity(): OriginIdentity | null {
    return this.#ports.storeIdentity() ?? this.#acceptedIdentity;
  }

  /** Null: accepted. The error's code is the refusal's. */
  propose(proposal: Proposal): ErrorData | null {
    const { what, count, first, last } = proposal;
    const term = this.#term;
    const isFirst = what === 'messages' && this.leadingGapEnd === Infinity;
    const result = this.#ports.propose(term, proposal);
    const refused = result.accepted ? null : refusal(result.code, proposal);
    this.#outbox.event({ kind: 'propose', what, term, first, last, count, refused });
    if (refused !== null) return refused;
    if (isFirst) this.#firstMessage = first;
    if (what !== 'messages' && what !== 'identity') this.#skipsAccepted += last - first + 1;
    return null;
  }

  identified(identity: OriginIdentity): void {
    this.#acceptedIdentity = identity;
  }
}

export function refusal(code: ErrorData['code'], { what, first, last }: Proposal): ErrorData {
  return toErrorData(new LockstepError(code, `${what} ${first}..${last} refused: ${code}`));
}
