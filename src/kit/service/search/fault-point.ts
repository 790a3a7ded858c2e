/** The faults of the search, and the points in a service's work at which they are injected. */

/** A fault of the search. Later releases may add more. */
export type ServiceFault =
  | 'killBeforeAck'
  | 'killAfterAck'
  | 'killBeforeTerm'
  | 'killAfterTerm'
  | 'killBeforePublish'
  | 'killAfterPublish'
  | 'killBeforeReply'
  | 'killAfterReply'
  | 'loseAck'
  | 'loseTerm'
  | 'loseReply'
  | 'losePublish'
  | 'losePublishAck'
  | 'refusePublish'
  | 'loseDependencyRequest'
  | 'loseDependencyResponse'
  | 'killBeforeDependencyRequest'
  | 'killBeforeDependencyResponse'
  | 'sigterm'
  | 'randomKill'
  | 'disconnect'
  | 'streamStepDown'
  | 'consumerStepDown'
  | 'dependencyOutage'
  | 'partition'
  | 'serverRestart'
  | 'rollingRestart';

export const TRIGGERS = [
  'receive',
  'work',
  'ack',
  'term',
  'publish',
  'publishAck',
  'reply',
  'idle',
  'ready',
  'test',
] as const;

/**
 * What a service does at a point. `work`: it has finished all that it received before a message, so
 * it works on that one. `idle`: it has finished all that it has received, after that many messages.
 * `ready`: it has started, and `nats.service()` is about to return. `test`: the test itself is about to send a message.
 */
export type FaultTrigger = (typeof TRIGGERS)[number];

/** A fault and the moment at which it is injected. A failed search prints one for `nats.arm()`. */
export interface FaultPoint {
  readonly fault: ServiceFault;
  /** The trigger of a fault whose name does not include one. Default: `receive`. */
  readonly at?: FaultTrigger;
  /** Counts only this service, with all its instances. Default: every service. */
  readonly service?: string;
  /** The stream of a step-down. For other faults: counts only the messages of this stream. */
  readonly stream?: string;
  /**
   * Counts only the deliveries and acks of this consumer. `'unnamed consumer'` stands for those that
   * are not durable and whose name a client or a server has made up.
   */
  readonly consumer?: string;
  /** Counts only this subject, which may have wildcards. A reply or an ack has that of its message. */
  readonly subject?: string;
  /** The occurrence of the trigger, from 1. Default 1. */
  readonly nth?: number;
  /** Of a fault of a dependency: its name. Default: any. */
  readonly dependency?: string;
  /** Of a fault of a dependency: the service's exchange with it after the trigger, from 1. Default 1. */
  readonly exchange?: number;
  /**
   * Of `serverRestart`: a server to which the service is connected, or one that leads its consumer or a
   * stream while it is connected to another. `leading`: the leader of its consumer, to which it is moved first. Default: the leader of its consumer, or else its own.
   */
  readonly server?: 'own' | 'other' | 'leading';
  /**
   * Of `refusePublish`. `noResponders`, the default: that response for 1 s, on that kind of subject.
   * `longNoResponders`: the same for 10 s. `error`: an error of
   * JetStream for that one message and its retries. `noLeader`: no response for that message, and then "no responders"
   * for 10 s. `noQuorum`: no response at all for 10 s. `electionEnds`: "no responders" for that one message
   * and its retries. `longElection`: the same for 10 s. `dropped`: no response for that one message and its retries,
   * for 10 s. Each applies to all instances that share the work. Of `losePublishAck` with `staysOpen`: it follows the lost response.
   */
  readonly response?:
    | 'noResponders'
    | 'error'
    | 'noLeader'
    | 'noQuorum'
    | 'electionEnds'
    | 'longElection'
    | 'longNoResponders'
    | 'dropped';
  /**
   * Of `sigterm`: the messages from `hold` on arrive one by one during the shutdown. Of `rollingRestart`:
   * the first of them arrives after a server's lame-duck notice. Of `partition` at `test`: it is sent once the
   * connections are broken. Default false.
   */
  readonly amidMessages?: boolean;
  /** The time between the trigger and a fault whose name does not include one. Default 1ms. */
  readonly delay?: string;
  /** Of `sigterm`, `partition` and `dependencyOutage` at `idle`, `ready` or `test`: it first waits until the services have been silent for this long. The first two also wait until they pull again. */
  readonly quiet?: string;
  /**
   * The test's messages from this number on wait until the fault has come and gone, so that work
   * follows it. So does the last of a list, unless this is 0: then none waits. Default: single ones wait only during the fault.
   */
  readonly hold?: number;
  /**
   * After the fault, disconnects the instances that share their work with the one that was hit,
   * until that one has worked again. What an ended process has left may first go to any of them.
   * Default false.
   */
  readonly alone?: boolean;
  /** Of a kill or SIGTERM: disconnects the instance that was hit after its restart, until another has worked. Default false. */
  readonly othersAlone?: boolean;
  /** The messages that are held back wait until the instance that was hit has connected, subscribed and pulled again. Default false. */
  readonly together?: boolean;
  /** Of a kill with `alone`: the others are disconnected right after the restart, before an early redelivery. Default false. */
  readonly sameInstance?: boolean;
  /** Of `randomKill`, and of a kill before an ack, a term, a reply or a publish: the service starts again only when its messages are due, as after a long crash. Default false. */
  readonly dueAtStart?: boolean;
  /** Of `killBeforeAck`, `killBeforeTerm` and `randomKill`, with `hold`: this many messages from there on are stored while the service is down. The redelivery comes right behind them, or with `dueAtStart` right before them. Default: none. */
  readonly amidNewer?: number;
  /** Of `killBeforePublish`: before the kill, its publishes on that kind of subject get "no responders". With `response: 'electionEnds'`, only that message does. Default false. */
  readonly refusedFirst?: boolean;
  /** With `refusedFirst`: the time from the first refusal to the kill. Default 1s. */
  readonly refusedFor?: string;
  /** Of `loseAck`, `loseTerm` and `losePublishAck`: only that frame is lost, and the connection stays open. Default false. */
  readonly staysOpen?: boolean;
  /** Of `loseDependencyRequest` and `loseDependencyResponse`: the connection is closed in an orderly way, and not reset. Default false. */
  readonly orderly?: boolean;
  /** Of `dependencyOutage` at `idle` or `ready`, or with `quiet` or `begins: 'afterResponse'`: the dependency closes its connections, and refuses no new one. Default false. */
  readonly idleClose?: boolean;
  /** Of `killBeforeDependencyRequest`: the kill comes at the next ack, term or reply for its message, or else 100 ms after this time. Default: after 100 ms. */
  readonly hangsFor?: string;
  /** With `hangsFor`: no answer brings the kill forward. Default false. */
  readonly pastAnswer?: boolean;
  /** With `hangsFor` or `refusedFirst`: the kill comes as soon as the service has confirmed this many further messages. With `resetFirst`, the test's requests keep their usual time-out, and if the point is in the handler of one, only its repeats count, unless later requests are reset. Default: they do not count. */
  readonly confirmations?: number;
  /** With `hangsFor`: the later requests of that instance to that dependency hang too. Default false. */
  readonly allHang?: boolean;
  /** With `hangsFor`: that request gets a reset of its connection. Default false. */
  readonly resetFirst?: boolean;
  /** With `resetFirst`: what happens to the later requests of that instance to that dependency. Default `hang`. */
  readonly laterRequests?: 'hang' | 'reset' | 'pass';
  /** Of `dependencyOutage` at an exchange: the dependency does the work, and goes away before or after its response. Default: it never gets the request. */
  readonly begins?: 'beforeResponse' | 'afterResponse';
}

/** Whether it waits until the service has no work. */
export function isAtRest({ at, quiet }: FaultPoint): boolean {
  return at === 'idle' || at === 'ready' || quiet !== undefined;
}

/** The options of `nats.arm()`. */
export interface ArmOptions {
  /**
   * When the server sends a message again whose delivery or acknowledgement the fault has lost:
   * `early`, as soon as the consumer stands still, or after its `ackWait`. Default: early, unless
   * that could hide a bug, as when the wait outlasts a duplicate window on which a service relies.
   */
  readonly redelivery?: 'early' | 'ackWait';
  /** The length of a partition. Default: 15s to 45s, until the client has tried 12 times to connect. Several connections get 45s, and so do the trials for a standby. */
  readonly partitionFor?: string;
  /** How long `dependencyOutage` lasts. In a search, a handler's request hangs for longer. Default 5s. */
  readonly outageFor?: string;
  /**
   * Fails unless the service is seen to finish new work within this time after the fault. Until it
   * has, nothing is redelivered early.
   */
  readonly recoverWithin?: string;
}

export const ARM_OPTIONS = ['redelivery', 'partitionFor', 'outageFor', 'recoverWithin'] as const;
