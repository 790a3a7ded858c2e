/** What the proxies of one test have seen. The waits, the search and the report rely on it. */
import { getOrInsert } from '../../../base/collections.js';
import { Redactor } from '../../../base/redactor.js';
import type { ListedConsumer } from '../../../testbed/client.js';
import { timestamp } from '../clock.js';
import { Exchanges } from '../outside/exchanges.js';
import { RequestedRemovals } from '../requested-removals.js';
import { StreamRecord } from '../records.js';
import type { AckKind, MessageFrame } from './protocol.js';

/** What a service receives: from a consumer, with a reply subject, or without one. */
export const INPUTS: readonly StepKind[] = ['delivery', 'request', 'message'];

/** The subscription of all HTTP requests. `POST /orders/17` has the subject `http.POST.orders.17`. */
export const HTTP = 'http.>';

/** `error`: an HTTP request ended with a server error, or without a response. */
export type StepKind =
  | 'delivery'
  | 'request'
  | 'message'
  | 'publish'
  | 'publishAck'
  | 'refusal'
  | 'reply'
  | 'error'
  | AckKind;

/** How a process came to finish a message. */
export interface Handling {
  readonly receivedMs: number;
  /** The time since it finished all earlier messages of that source; null: it has not. */
  readonly workMs: number | null;
}

/** A frame that belongs to the work of a service. It holds no body and no headers. */
export interface Step {
  readonly service: string;
  readonly kind: StepKind;
  /** The same for all steps about one message: `seq 4 of ORDERS`. */
  readonly label: string;
  /** For a reply or an acknowledgement, the subject of the message that it answers. */
  readonly subject: string;
  /** The subject to which the service has subscribed, with its wildcards. */
  readonly subscription?: string;
  readonly stream?: string;
  readonly consumer?: string;
  readonly seq?: number;
  readonly attempt?: number;
  /** Of a delivery and its answer: the same for those with its subject and body. */
  readonly fingerprint?: string;
  /** Of a delivery from a stream with sources: the label of its message in the source. */
  readonly copyOf?: string;
  /** Of a request: a digest of its headers, which may be all that tells it from another. */
  readonly headersDigest?: string;
  /** Of a request and its reply: tells it from equal requests that are open too. */
  readonly requestId?: string;
  /** Of a request and its reply in the trial without a fault: which of the equal requests it is, from 1. */
  readonly occurrence?: number;
  /** In that trial: the number of the test's message, if a stream has stored it for `publish()`; 0: before the first service. */
  readonly sentAs?: number;
  /** In that trial: it came before its instance was ready. */
  readonly isOfStart?: boolean;
  /** In that trial: its message equals a later or an earlier one. */
  readonly among?: 'originals' | 'duplicates';
  /** In that trial, of a step that finishes a message: a service has terminated what its handler published. */
  readonly isTerminatedDownstream?: boolean;
  /** Of a reply: it has an HTTP status from 400 to 499, or the error header of NATS services. `busy` is 429. */
  readonly rejection?: 'invalid' | 'busy';
  /** Of a reply: its HTTP status, or the error code of NATS services. */
  readonly status?: string;
  /** In the trial without a fault: other replies of its kind have a more common one. */
  readonly hasRareStatus?: boolean;
  /** Of an HTTP request: which of the service's ports it came to, from 1. */
  readonly door?: number;
  /** Of a delivery: lockstep has asked for it before the end of the ack wait. */
  readonly isEarly?: boolean;
  /** Its message deletes or purges a key of a bucket: `DEL` or `PURGE`. */
  readonly removesKey?: string;
  /** Of a publish and its acknowledgement: it expects an empty subject, as the creation of a key does. */
  readonly createsKey?: true;
  /** Of a publish: it has the reply subject of a request that a service has received. */
  readonly forwardsRequest?: true;
  /** Of an HTTP response: its status came well before its end. */
  readonly isStreamed?: boolean;
  /** Of a step that finishes a message. */
  readonly handling?: Handling;
}

export interface TimedStep extends Step {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  readonly isLost: boolean;
}

/** A message with a reply subject, until its response passes. */
export interface OpenRequest {
  readonly sender: object;
  readonly frame: MessageFrame;
  readonly label: string;
  /** The same for its retries. */
  readonly key: string;
  readonly sentMs: number;
  /** False if the response does not come from a stream, whatever it looks like. */
  mayBeStored: boolean;
  /** Whether the response may be that of an earlier message with the same reply subject. */
  readonly isAmbiguous: boolean;
}

export const STEPS_MAX = 100_000;

export class Traffic {
  /** The first steps of the services, in order. */
  readonly steps: TimedStep[] = [];
  readonly exchanges = new Exchanges();
  /** When each instance of a service was first ready. */
  readonly readyMs = new Map<string, number>();
  /** By service: how many messages the test had sent by then. */
  readonly sentAtReady = new Map<string, number>();
  readonly removals = new RequestedRemovals((name) => this.stream(name));
  /** By reply subject. */
  readonly requests = new Map<string, OpenRequest>();
  /** The requests that clients have received, by reply subject. Another client may answer them. */
  readonly received = new Map<string, Omit<Step, 'service'>>();
  /** By ack subject. Another client may acknowledge a delivery. */
  readonly deliveredSubjects = new Map<string, string>();
  /** By service. A log is sampled before each step, so that its lines and the steps keep order. */
  readonly logs = new Map<string, { sample(): void }>();
  /** Whether some connection could not be read, so that the records are incomplete. */
  isOpaque = false;
  /** When a client last sent something on such a connection. */
  opaqueSentMs = 0;
  /** The subjects on which a service has published a message with an id. */
  readonly subjectsWithIds = new Map<string, true>();
  /** The streams that have confirmed such a message. A server may have mapped its subject. */
  readonly streamsWithIds = new Set<string>();
  /** The longest `quiet` of the test's calls of `settled()`; null: it made none. */
  quietMs: number | null = null;
  /** The consumers that those calls did not wait for. */
  readonly ignoredConsumers = new Set<string>();
  /** Those that they did not wait for, since their service had gone on to another name. */
  readonly replacedConsumers = new Set<string>();
  /** When the latest of them returned. */
  settledMs = 0;
  /** The `heartbeats` of those calls, also in the trial without a fault. */
  readonly heartbeats = new Set<string>();
  /** The test's own messages since its first service started, and those that were not in a list. */
  sentByTest = 0;
  sentSingly = 0;
  /** When the latest of them went out. */
  sentMs = 0;
  /** The subjects of the first of them. */
  readonly sends: string[] = [];
  /** The numbers of those that ended a list. */
  readonly listEnds = new Set<number>();
  /** By label: the `sentAs` of the steps about a stored message. */
  readonly sentAs = new Map<string, number>();
  /** The consumers that delivered in the trial without a fault, or were durable; null: there was none before. */
  earlierConsumers: ReadonlySet<string> | null = null;
  /** As `STREAM.name`: those of them that were durable or acted so, and were there at a `settled()` or at its end. */
  readonly earlierDurables = new Set<string>();
  /** The tokens with a number that were names of kinds in that trial. */
  kindNames: ReadonlySet<string> = new Set();
  /** The streams of which a service has tried to answer a message, also in the trial without a fault. */
  readonly answeredStreams = new Set<string>();
  /** The times in which a stream did not take the test's message, which was then sent again. */
  readonly failedPublishes: { readonly fromMs: number; readonly toMs: number }[] = [];
  /** The replies that the test got. */
  replies = 0;
  /** The attempts at its requests that got no reply in time, so that lockstep sent them again. */
  lateReplies = 0;
  /** The labels of its open requests whose latest attempt found nobody. */
  readonly withoutResponders = new Set<string>();
  /** Sees each step before it passes, and returns whether it does. */
  intercept: (step: Step) => boolean = () => true;
  /** Sees each step afterwards, also beyond the limit of `steps`. */
  onStep: (step: TimedStep) => void = () => undefined;
  /** Sees a delivery or a request again when the service begins to work on it. */
  onWork: (step: Step) => void = () => undefined;
  readonly #streams = new Map<string, StreamRecord>();
  /** Also learns the credentials of all CONNECT frames. */
  readonly redactor: Redactor;
  #lastActivity = { atMs: Date.now(), text: 'the test began' };

  constructor(redactor = new Redactor()) {
    this.redactor = redactor;
  }

  get lastActivity(): { readonly atMs: number; readonly text: string } {
    return this.#lastActivity;
  }

  /** For each stream that has one, the highest sequence that a client has acknowledged. */
  get lastAcked(): Map<string, number> {
    const lasts = Array.from(this.#streams, ([name, { consumers }]) => {
      return [name, consumers.reduce((last, { acked }) => Math.max(last, acked.last), 0)] as const;
    });
    return new Map(lasts.filter(([, last]) => last > 0));
  }

  /** The consumers whose creation a proxy has seen, also those that are gone. */
  get createdConsumers(): ListedConsumer[] {
    return [...this.#streams].flatMap(([stream, { consumers }]) =>
      consumers.flatMap(({ creation }) =>
        creation === null ? [] : { stream, name: creation.name, info: creation.info },
      ),
    );
  }

  stream(name: string): StreamRecord {
    return getOrInsert(this.#streams, name, () => new StreamRecord());
  }

  /** Records a step, and returns whether it passes. On a closed connection it is lost. */
  pass(step: Step, isOpen: boolean): boolean {
    this.logs.get(step.service)?.sample();
    const atMs = timestamp();
    const passes = isOpen && this.intercept(step);
    const timed = { ...step, atMs, isLost: !passes };
    if (this.steps.length < STEPS_MAX) this.steps.push(timed);
    this.onStep(timed);
    this.noteActivity(`${step.service} worked on ${step.label}`);
    return passes;
  }

  noteActivity(text: string): void {
    this.#lastActivity = { atMs: Date.now(), text };
  }
}

export function storedLabel({ stream, seq }: { stream: string; seq: number }): string {
  return `seq ${seq} of ${stream}`;
}

export function inputsIn<S extends Step>(steps: readonly S[]): S[] {
  return steps.filter(({ kind }) => INPUTS.includes(kind));
}
