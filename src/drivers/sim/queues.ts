/**
 * The input that waits for a simulated member. Each item is reported as it is taken out, before the
 * member has processed it. The senders' windows bound the queues.
 */
import type { OriginFrame } from '../../core/mirror/types.js';
import type { Message } from '../../core/raft/types.js';
import type { Inbox } from '../../core/replica/host.js';
import type { Replica } from '../../core/replica/replica.js';
import type { Input } from '../../core/replica/types.js';

export interface Reader<Node> {
  reads(node: Node, message: Message, replica: Replica): void;
  takesIn(node: Node, frame: OriginFrame): void;
  ordered(node: Node, order: Input, replica: Replica): void;
}

export class Queues<Node extends { readonly replica: Replica | null }> implements Inbox {
  readonly #node: Node;
  readonly #outputs: Reader<Node>;
  readonly orders: Input[] = [];
  readonly peers: Message[] = [];
  readonly frames: OriginFrame[] = [];

  constructor(node: Node, outputs: Reader<Node>) {
    this.#node = node;
    this.#outputs = outputs;
  }

  order(): Input | undefined {
    const order = this.orders.shift();
    if (order !== undefined) this.#outputs.ordered(this.#node, order, this.#node.replica!);
    return order;
  }

  peer(): Message | undefined {
    const message = this.peers.shift();
    if (message !== undefined) this.#outputs.reads(this.#node, message, this.#node.replica!);
    return message;
  }

  frame(): OriginFrame | undefined {
    const frame = this.frames.shift();
    if (frame !== undefined) this.#outputs.takesIn(this.#node, frame);
    return frame;
  }

  peersWait(): boolean {
    return this.peers.length > 0;
  }

  clear(): void {
    this.orders.length = 0;
    this.peers.length = 0;
    this.frames.length = 0;
  }
}
