/**
 * The faults of the search. A row says where a fault is injected, what it does, and which
 * observation proves that it made its situation. The manual's table is made from these rows.
 */
import { amidNewerAtEach } from './amid-newer.js';
import type { ExchangePart } from '../outside/exchanges.js';
import { withinPaths } from './between-messages.js';
import { alsoDueAtStart, alsoDueInHandlers } from './due-points.js';
import { hungUntilTheKill } from './effects/after-hang.js';
import * as connection from './effects/connection.js';
import * as dependency from './effects/dependency.js';
import { stopped, stopProcess } from './effects/downtime.js';
import { killUntilDue, whileDue } from './effects/due-at-start.js';
import { killUnderWay } from './effects/hang.js';
import { cutOff, outlasted } from './effects/partition.js';
import * as ending from './effects/process.js';
import { killWhileRefused, refusedUntilTheKill } from './effects/refused-kill.js';
import { askedAgain, loseReply } from './effects/reply.js';
import { restartInTurn, workedElsewhere } from './effects/rolling-restart.js';
import { restartServer, servedTheService } from './effects/server-restart.js';
import { anotherLeads, stepDownConsumers, stepDownStream } from './effects/step-down.js';
import {
  atResetsAndCloses,
  atResponses,
  atDependencyRequests,
  forOutages,
} from './exchange-points.js';
import {
  alsoOvertaken,
  atEachEnd,
  atEachEndAndGap,
  atEachOwedPublish,
  atEachPublish,
} from './extra-points.js';
import type { FaultPoint, FaultTrigger, ServiceFault } from './fault-point.js';
import { alsoWithoutBreak, atFrames, FINAL_FRAMES } from './frame-points.js';
import { allOf, type PointFinder } from './goal.js';
import { overtakenAtEach } from './overtaking.js';
import {
  FROM_THE_START,
  IN_EACH_HALF,
  inHandlers,
  inLongHandlers,
  THROUGHOUT,
} from './handler-points.js';
import * as idle from './idle-points.js';
import type { Injection, Observed, Proof } from './injection.js';
import { alsoAfterEachSource } from './late-sources.js';
import {
  alsoOnOpenConnection,
  alsoRefusedFirst,
  lastOnlyIfRepeated,
  withEachResponse,
} from './refusal-points.js';
import { alsoForRelays } from './relay-points.js';
import { atRequests } from './request-points.js';
import { alsoAmidMessages, amidLameDuck } from './shutdown-points.js';
import * as work from './work-points.js';

interface Facts {
  /** The frame at which it acts, and whether that passes; null: the point names its trigger. */
  readonly frame: Frame | null;
  /** The part of an exchange with a dependency at which it acts, after the point's trigger. */
  readonly withholds?: ExchangePart;
  /** `leader`: the point's stream is its target. After the last four, a service has to work again. */
  readonly hits:
    | 'process'
    | 'reply'
    | 'publish'
    | 'exchange'
    | 'leader'
    | 'dependency'
    | 'network'
    | 'server';
  /** True: it breaks the connections of a process that goes on running, though it is no outage. */
  readonly disconnects?: true;
  readonly points: PointFinder;
  /** Those at the frames of each other message. */
  readonly extraPoints?: PointFinder;
  readonly happens: string;
  /** The observation of its proof, in words. */
  readonly shows: string;
  readonly finds: string;
}

interface Frame {
  readonly at: FaultTrigger;
  readonly passes: boolean;
}

interface Row<Seen extends Observed> extends Facts {
  /** Resolves when the fault is over. At a frame, it acts before its first `await`. */
  readonly effect: (on: Injection) => Promise<Seen>;
  /** Called at the end of the trial. */
  readonly proof: (seen: Seen, on: Injection) => Proof;
}

/** @internal */
export interface SearchFault extends Facts {
  readonly inject: (on: Injection) => Promise<Observed & { readonly proof: () => Proof }>;
}

function row<Seen extends Observed>({ effect, proof, ...facts }: Row<Seen>): SearchFault {
  const inject: SearchFault['inject'] = async (on) => {
    const seen = await effect(on);
    return { endedMs: seen.endedMs, proof: () => proof(seen, on) };
  };
  return { ...facts, inject };
}

const kill = (on: Injection): Promise<ending.Ending> => ending.endProcess('SIGKILL', on);

/** At the end of a handler, its message comes again. */
function killBeforeEnd(
  at: FaultTrigger,
  happens: string,
  finds: string,
  ...more: PointFinder[]
): SearchFault {
  return row({
    frame: { at, passes: false },
    hits: 'process',
    points: alsoDueAtStart(at, atFrames(at, { tries: 1, edges: ['first', 'last'] })),
    extraPoints: allOf(alsoOvertaken(at, alsoDueAtStart(at, atEachEnd(at))), ...more),
    effect: killUntilDue,
    proof: whileDue(ending.endedWithoutTheFrame),
    happens,
    shows: 'Its connections closed.',
    finds,
  });
}

/** It races with the service, so it is tried at several frames. */
function killAfter(at: FaultTrigger, frame: string, tries: number, finds: string): SearchFault {
  return row({
    frame: { at, passes: true },
    hits: 'process',
    points: atFrames(at, { tries, edges: FINAL_FRAMES.includes(at) ? ['late', 'last'] : ['last'] }),
    extraPoints: FINAL_FRAMES.includes(at) ? atEachEndAndGap(at) : alsoOvertaken(at, atEachPublish),
    effect: kill,
    proof: ending.endedInTime,
    happens: `The service is killed, and its ${frame} arrives.`,
    shows: 'The kill came within 15 ms, and its connections closed.',
    finds,
  });
}

function lose(at: 'ack' | 'term', frame: string, finds: string): SearchFault {
  return row({
    frame: { at, passes: false },
    hits: 'reply',
    points: alsoWithoutBreak(atFrames(at, { tries: 1 })),
    extraPoints: atEachEnd(at),
    disconnects: true,
    effect: connection.loseAck,
    proof: connection.lostTheAck,
    happens:
      `The connection breaks before ${frame} arrives, and the service goes on running. ` +
      `A second trial (\`open connection\`) loses only the ${at}, as when the leader of the consumer crashes.`,
    shows: `The connection was reset at that frame, or the ${at} was withheld. A pass says whether the message came again.`,
    finds,
  });
}

/** @internal */
export const FAULTS: Readonly<Record<ServiceFault, SearchFault>> = {
  killBeforeAck: killBeforeEnd(
    'ack',
    'The service is killed, and its ack is lost. In one more trial (`due at its start`), the message is due again before the service starts. That needs a single instance, and early redeliveries. A service that takes messages together also gets it [amid newer ones](#a-redelivery-amid-newer-messages).',
    'A redelivery is counted twice.',
    amidNewerAtEach('killBeforeAck'),
  ),
  killAfterAck: killAfter('ack', 'ack', 3, 'It acknowledges before it writes.'),
  killBeforeTerm: killBeforeEnd(
    'term',
    'The service is killed, and its term is lost. It also has the trials `due at its start` and amid newer messages.',
    'A dead letter is written twice.',
    amidNewerAtEach('killBeforeTerm'),
  ),
  killAfterTerm: killAfter(
    'term',
    'term',
    2,
    'It gives a message up before it writes the dead letter.',
  ),
  killBeforePublish: row({
    frame: { at: 'publish', passes: false },
    hits: 'process',
    points: alsoRefusedFirst(
      atFrames('publish', { tries: 1, toStream: true, edges: ['last'] }),
      alsoDueInHandlers('publish', atFrames('publish', { tries: 1, edges: ['last'] })),
    ),
    extraPoints: alsoOvertaken('publish', atEachPublish),
    effect: async (on) =>
      await (on.point.refusedFirst === true ? killWhileRefused(on) : killUntilDue(on)),
    proof: (seen, on) =>
      'refused' in seen
        ? refusedUntilTheKill(seen, on)
        : whileDue(ending.endedWithoutTheFrame)(seen, on),
    happens:
      'The service is killed, and its message is lost. In the handler of a durable consumer, it also has the trial `due at its start`. ' +
      'In one more (`after a refusal`), its publishes to a stream on that kind of subject get "no responders" for 1 s before the kill. ' +
      'If that meets other messages too, another refuses only that one. If the message comes again, each also has a trial with twice the time of the slowest handler, from 1 s to 10 s. ' +
      'If the service confirms messages meanwhile, further kills come at each of the first three, and at a late one (`until confirmation 1`).',
    shows: 'Its connections closed. A pass counts the refusals.',
    finds: 'It marks a message as sent too early, or repeats a failed publish only from memory.',
  }),
  killAfterPublish: killAfter('publish', 'message', 2, 'It publishes again without a message id.'),
  killBeforeReply: killBeforeEnd(
    'reply',
    'The service is killed, and its reply is lost. In one more trial (`due at its start`), `nats.request()` repeats the request as soon as the service has subscribed. That needs a single instance, and a kind that only `nats.request()` sends.',
    'A repeated request takes effect twice.',
  ),
  killAfterReply: killAfter('reply', 'reply', 3, 'It replies before it writes.'),
  loseAck: lose('ack', 'an ack', 'It recognises only the messages from before its start.'),
  loseTerm: lose('term', 'a term', 'It recognises only the dead letters from before its start.'),
  loseReply: row({
    frame: { at: 'reply', passes: false },
    hits: 'reply',
    points: atFrames('reply', { tries: 1, edges: ['last'] }),
    extraPoints: atEachEnd('reply'),
    effect: loseReply,
    proof: askedAgain,
    happens: 'A reply or an HTTP response is lost, and the service goes on running.',
    shows: 'The reply was withheld. A pass says whether the request came again.',
    finds: 'It recognises only the requests from before its start.',
  }),
  losePublish: row({
    frame: { at: 'publish', passes: false },
    hits: 'publish',
    points: lastOnlyIfRepeated(atFrames('publish', { tries: 1, toStream: true, edges: ['last'] })),
    extraPoints: atEachOwedPublish('publish'),
    disconnects: true,
    effect: connection.breakConnections,
    proof: connection.brokeWithTheFrame,
    happens: 'The connection breaks before a message reaches its stream.',
    shows: 'The connection was reset at that frame.',
    finds: 'It ignores the time-out, and acknowledges or replies.',
  }),
  losePublishAck: row({
    frame: { at: 'publishAck', passes: false },
    hits: 'publish',
    points: alsoOnOpenConnection(atFrames('publishAck', { tries: 1, edges: ['last'] })),
    extraPoints: atEachOwedPublish('publishAck'),
    disconnects: true,
    effect: connection.loseResponse,
    proof: connection.lostTheResponse,
    happens:
      'A stream stores a message, and the connection breaks before the response arrives. ' +
      'If the publish is for a message that comes again, a second trial (`open connection`) loses only the response. ' +
      'In a third (`for long`) "no responders" follows for 10 s, unless a service relies on a duplicate window of less than 2 min.',
    shows:
      'The connection was reset at that frame, or the response was withheld. A pass counts the refusals, or says that no retry met one.',
    finds: 'It retries without a message id.',
  }),
  refusePublish: row({
    frame: { at: 'publish', passes: false },
    hits: 'publish',
    points: withEachResponse(atFrames('publish', { tries: 1, toStream: true, edges: ['last'] })),
    effect: connection.refusePublishes,
    proof: connection.refusedWithFallback,
    happens:
      'For 1 s no stream takes its publishes on one kind of subject. They get "no responders", as during an election. ' +
      'In a second trial (`error response`) only one message and its retries get the JetStream error 10023, "insufficient resources". ' +
      'In a third (`no leader`) it is as if the leader of the stream had crashed: ' +
      'one publish gets no response, and the others of all its instances "no responders" for 10 s. ' +
      'In a fourth (`no quorum`) none gets a response for 10 s, as if that leader had lost its quorum. ' +
      'In a fifth (`for long`) all get "no responders" for 10 s. ' +
      'If the handler publishes on that kind of subject again, a sixth (`only that message`) has "no responders" for one message and its retries, for 10 s where the fifth applies. ' +
      'It also follows the first, for 1 s, if the service has tried another kind of subject that was refused too. ' +
      'Where the sixth lasts 10 s, a seventh (`dropped`) gives them no response.',
    shows:
      'The connection stayed open, and a request was refused or left unanswered. A pass counts them.',
    finds:
      'It acknowledges without waiting for the response or after an error in it, or its retries end too soon.',
  }),
  loseDependencyRequest: row({
    frame: null,
    withholds: 'request',
    hits: 'exchange',
    points: atResetsAndCloses('request'),
    effect: dependency.breakExchange,
    proof: dependency.withheld,
    happens:
      'The connection to a [dependency](service.md#a-database-and-an-http-port) is reset before a request arrives. At up to four exchanges of each kind of message, and four others, a second trial (`orderly close`) closes it instead.',
    shows: 'The request was withheld.',
    finds: 'It acknowledges after an error.',
  }),
  loseDependencyResponse: row({
    frame: null,
    withholds: 'response',
    hits: 'exchange',
    points: atResetsAndCloses('response'),
    effect: dependency.breakExchange,
    proof: dependency.withheld,
    happens:
      'A dependency does its work, and the connection is reset before the response arrives. It also has the trial `orderly close`.',
    shows: 'The dependency had responded.',
    finds: 'It repeats a write whose outcome is unknown.',
  }),
  killBeforeDependencyRequest: row({
    frame: null,
    withholds: 'request',
    hits: 'process',
    points: atDependencyRequests,
    effect: killUnderWay,
    proof: hungUntilTheKill,
    happens:
      'A request to a dependency hangs, and is lost when the service is killed 100 ms later. [Further trials](#kills-during-a-hang) let it hang for longer, or reset its connection first.',
    shows:
      'The request was withheld, and the connections of the service closed. A pass says how long it hung.',
    finds:
      'It acknowledges or replies without waiting for its write, or after a time-out or an error.',
  }),
  killBeforeDependencyResponse: row({
    frame: null,
    withholds: 'response',
    hits: 'process',
    points: atResponses,
    extraPoints: overtakenAtEach('killBeforeDependencyResponse', atResponses),
    effect: kill,
    proof: dependency.withheld,
    happens: 'A dependency does its work, and the service is killed before it hears of that.',
    shows: 'The dependency had responded, and the connections of the service closed.',
    finds: 'Two statements are not in one transaction.',
  }),
  sigterm: row({
    frame: null,
    hits: 'process',
    points: idle.alsoAfterQuiet(
      idle.alsoBeforeEachKind(
        alsoAmidMessages(
          idle.alsoWhenIdle(inHandlers(FROM_THE_START, ['last']), idle.earlyAndAfterEachKind),
        ),
      ),
    ),
    effect: stopProcess,
    proof: stopped,
    happens:
      'The service gets SIGTERM in each quarter of a handler (up to 40 ms: in each half), before its first message, and while it is idle. ' +
      'The idle one [stays down until a message is stored](#a-message-for-a-service-that-is-down), or gets messages during its shutdown.',
    shows:
      'It had not finished this message. A pass says whether it had finished all earlier ones.',
    finds: 'It drops work, hangs, crashes or deletes its consumer in its shutdown.',
  }),
  randomKill: row({
    frame: null,
    hits: 'process',
    points: alsoDueInHandlers('receive', inHandlers(THROUGHOUT, ['first', 'last'])),
    extraPoints: amidNewerAtEach('randomKill'),
    effect: killUntilDue,
    proof: whileDue(ending.endedAtWork),
    happens:
      'The service is killed in each quarter of a handler, and just before its end. If that is of a durable consumer and takes 5 ms or more, each kill also has the trial `due at its start`.',
    shows:
      'It had not finished this message. A pass says whether it had finished all earlier ones.',
    finds: 'Two writes are not in one transaction.',
  }),
  disconnect: row({
    frame: null,
    hits: 'reply',
    points: inLongHandlers(IN_EACH_HALF, ['last']),
    disconnects: true,
    effect: connection.breakInHandler,
    proof: connection.brokeAtWork,
    happens:
      'The connection breaks in each half of a handler, and the service goes on running. Handlers of HTTP requests are left out, and so are those that take less than 5 ms or send no ack or reply.',
    shows: 'The connection was reset before the ack or the reply.',
    finds: 'It abandons its work when it is disconnected, and acknowledges later.',
  }),
  streamStepDown: row({
    frame: null,
    hits: 'leader',
    points: work.onStreams('stream'),
    effect: stepDownStream,
    proof: anotherLeads,
    happens: "A stream's leader steps down.",
    shows: 'Another server led.',
    finds: 'A steady publisher drops messages during the election.',
  }),
  consumerStepDown: row({
    frame: null,
    hits: 'leader',
    points: idle.alsoAfterEachConsumer(work.onConsumers),
    effect: stepDownConsumers,
    proof: anotherLeads,
    happens:
      "The leaders of a stream's consumers step down, after a delivery of each and while each reader is idle, also once each has had a message.",
    shows:
      'Other servers led. A pass names a consumer that did not step down while idle after its first message. An idle pull consumer steps down up to five times (once, with `recoverWithin` and several consumers), until a pull request ends with "409 Leadership Change", and a pass says if none did.',
    finds: 'It stops consuming, as after "409 Leadership Change".',
  }),
  dependencyOutage: row({
    frame: null,
    withholds: 'request',
    hits: 'dependency',
    points: forOutages,
    effect: dependency.interrupt,
    proof: dependency.wasInterrupted,
    happens:
      'A dependency is away for 5 s, from one of its exchanges on, under load, and while the service is idle. ' +
      'It closes its connections in an orderly way, and refuses new ones (`ECONNREFUSED`). In further trials (`idle close`) it only closes those of an idle service. ' +
      'In a handler it also goes away `before the response`, with its work done, and `after the response` if another exchange follows.',
    shows:
      'Its port refused a connection that lockstep tried. A pass counts those that were closed, and the messages that met the outage. It says if no idle close found a connection.',
    finds: 'It uses up its deliveries or its pool, or connects again only after an error.',
  }),
  partition: row({
    frame: null,
    hits: 'network',
    points: alsoForRelays(
      idle.alsoWhenIdle(work.duringEachSource, idle.forAnExpiry, withinPaths, atRequests),
    ),
    effect: cutOff,
    proof: outlasted,
    happens:
      'During the work on each of up to three consumers and subscriptions, nothing arrives for 5 s. Then its connections break, and are refused for 10 to 40 s. ' +
      'It is also cut off between two messages that the test sends to it, before any if a kind or a path may end early, and while it is idle if its consumer expires within 30 s. ' +
      'In up to three more trials (`amid messages`), an HTTP request arrives once its connections are broken. A service that only publishes gets one for each of up to three kinds, and the test then goes on sending.',
    shows:
      'Its client made 12 attempts to connect, or a pass names how many it made. An expiring consumer was gone. A pass names the kinds of request that did not arrive then, and the kinds that a relay did not publish first afterwards.',
    finds: 'Its client gives up, it stops reading, or its consumer expires.',
  }),
  serverRestart: row({
    frame: null,
    hits: 'server',
    points: alsoAfterEachSource(work.onServers, work.kindsOfServer),
    effect: restartServer,
    proof: servedTheService,
    happens:
      'A server crashes and starts again. An idle service loses its own server, ' +
      'and in another trial the leader of its consumer while it is connected elsewhere. ' +
      'The reader of a durable consumer is also moved to that leader first (`leading server`).',
    shows: 'It led a consumer or a stream, or had a connection of the service.',
    finds: 'A watch stays dead, or a pull request without an expiry is never repeated.',
  }),
  rollingRestart: row({
    frame: null,
    hits: 'server',
    points: alsoAfterEachSource(amidLameDuck(work.duringWork('any'))),
    effect: restartInTurn,
    proof: workedElsewhere,
    happens:
      "Each server in turn, those with the service's connections first, enters lame-duck mode and starts again, " +
      '[also as another version](service.md#a-rolling-upgrade). If the test has a message to spare, and the services get only requests and deliveries of durables, one arrives after the first notice to each service, which the proxy gives up to 10 s ahead of the server.',
    shows:
      'The service moved, and finished a message while its server stayed away. A pass names one that moved only once.',
    finds:
      'It does not move to another server, or only once. One that tries only the old server five times and for 10 s has failed.',
  }),
};

/** In the order of a search. */
export const SERVICE_FAULTS = Object.keys(FAULTS) as ServiceFault[];

export function triggerOf({ fault, at = 'receive' }: FaultPoint): FaultTrigger {
  return FAULTS[fault].frame?.at ?? at;
}

/** An outage tests whether a service goes on working, which only later work can show. */
export function isOutage(fault: ServiceFault): boolean {
  return !['process', 'reply', 'publish', 'exchange'].includes(FAULTS[fault].hits);
}

/** Whether it kills a process before that has finished its message. */
export function leavesMessage(fault: ServiceFault): boolean {
  return FAULTS[fault].hits === 'process' && fault !== 'sigterm' && !isKillAfterTheEnd(fault);
}

/** Whether it follows the ack, the term or the reply that ends a message. */
export function isKillAfterTheEnd(fault: ServiceFault): boolean {
  const { hits, frame } = FAULTS[fault];
  return hits === 'process' && frame?.passes === true && FINAL_FRAMES.includes(frame.at);
}

/** Whether the test's requests wait longer for their reply under it. */
export function delaysRepeats(fault: ServiceFault): boolean {
  return ['publish', 'exchange', 'dependency'].includes(FAULTS[fault].hits);
}

/** A client may notice only late that its pull request is gone. */
export function isSlowToHeal(fault: ServiceFault): boolean {
  return isOutage(fault) || FAULTS[fault].disconnects === true;
}

/** Whether the point is at an exchange that belongs to no single message. */
export function isOutsideHandlers({ at, exchange }: FaultPoint): boolean {
  return at === 'ready' && exchange !== undefined;
}
