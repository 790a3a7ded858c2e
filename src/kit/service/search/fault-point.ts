/** The faults of the search, and the points in a service's work at which they are injected. */
import { ruleError } from '../../../base/errors.js';
import { isObject } from '../../../base/json.js';
import { parseCount, parsePositiveDuration } from '../../../base/units.js';
import { checkKeys, nearest, refusal } from '../../../io/usage-errors.js';

export const SERVICE_FAULTS = [
  'killBeforeAck',
  'killAfterAck',
  'killBeforePublish',
  'killAfterPublish',
  'killBeforeReply',
  'killAfterReply',
  'losePublish',
  'losePublishAck',
  'sigterm',
  'randomKill',
  'streamStepDown',
  'consumerStepDown',
  'partition',
  'serverRestart',
  'rollingRestart',
] as const;

/** A fault of the search. Later releases may add more. */
export type ServiceFault = (typeof SERVICE_FAULTS)[number];

/** These faults test whether a service goes on working, which only later work can show. */
export const OUTAGES: readonly ServiceFault[] = [
  'streamStepDown',
  'consumerStepDown',
  'partition',
  'serverRestart',
  'rollingRestart',
];

const TRIGGERS = ['receive', 'ack', 'publish', 'publishAck', 'reply', 'test'] as const;

/** What a service does at a point. `test` is a message that the test itself is about to send. */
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
  /** Counts only the deliveries and acks of this consumer. */
  readonly consumer?: string;
  /** Counts only this subject, which may have wildcards. A reply or an ack has that of its message. */
  readonly subject?: string;
  /** The occurrence of the trigger, from 1. Default 1. */
  readonly nth?: number;
  /** The time between the trigger and a fault whose name does not include one. Default 1ms. */
  readonly delay?: string;
  /**
   * Of the messages that the test sends one at a time, those from this number on wait until the
   * fault has come and gone, so that work follows it. Default: they wait only during the fault.
   */
  readonly hold?: number;
}

/** The options of `nats.arm()`. */
export interface ArmOptions {
  /**
   * When the server sends a message again whose delivery or acknowledgement the fault has lost:
   * `early`, as soon as the consumer stands still, or after its `ackWait`. Default: early, unless
   * the ack wait outlasts a duplicate window on which a service relies.
   */
  readonly redelivery?: 'early' | 'ackWait';
  /** The length of a partition. Default 15s. */
  readonly partitionFor?: string;
  /** Fails unless the service is seen to work again within this time after the fault. */
  readonly recoverWithin?: string;
}

export const ARM_OPTIONS = ['redelivery', 'partitionFor', 'recoverWithin'] as const;

/** The faults that act on one frame: their trigger, and whether that frame still passes. */
export const FRAME_FAULTS: Partial<
  Record<ServiceFault, { readonly at: FaultTrigger; readonly passes: boolean }>
> = {
  killBeforeAck: { at: 'ack', passes: false },
  killAfterAck: { at: 'ack', passes: true },
  killBeforePublish: { at: 'publish', passes: false },
  killAfterPublish: { at: 'publish', passes: true },
  killBeforeReply: { at: 'reply', passes: false },
  killAfterReply: { at: 'reply', passes: true },
  losePublish: { at: 'publish', passes: false },
  losePublishAck: { at: 'publishAck', passes: false },
};

export function triggerOf({ fault, at = 'receive' }: FaultPoint): FaultTrigger {
  return FRAME_FAULTS[fault]?.at ?? at;
}

export function isStepDown(fault: ServiceFault): boolean {
  return fault === 'streamStepDown' || fault === 'consumerStepDown';
}

/** Errors: usage. */
export function checkChoice(where: string, value: unknown, choices: readonly string[]): void {
  if (typeof value === 'string' && choices.includes(value)) return;
  throw refusal(where, value, `one of ${choices.join(', ')}${nearest(String(value), choices)}`);
}

/** Errors: usage. */
export function checkPoint(point: FaultPoint): void {
  if (!isObject(point)) throw refusal('arm', point, "a point, such as { fault: 'killBeforeAck' }");
  checkKeys('arm', point, [
    'fault',
    'at',
    'service',
    'stream',
    'consumer',
    'subject',
    'nth',
    'delay',
    'hold',
  ]);
  const { fault, at, nth = 1, delay, hold = 1 } = point;
  checkChoice('arm: fault', fault, SERVICE_FAULTS);
  parseCount('arm: nth', nth, { min: 1 });
  parseCount('arm: hold', hold, { min: 1 });
  if (at !== undefined) checkChoice('arm: at', at, TRIGGERS);
  if (delay !== undefined) parsePositiveDuration('arm: delay', delay);
  for (const key of ['service', 'stream', 'consumer', 'subject'] as const) {
    if (typeof (point[key] ?? '') !== 'string') throw refusal(`arm: ${key}`, point[key], 'a name');
  }
  if (fault in FRAME_FAULTS && (at ?? delay) !== undefined) {
    throw ruleError('arm', `${fault} has its own moment: leave out at and delay`);
  }
  if (isStepDown(fault) && point.stream === undefined) {
    throw refusal('arm: stream', undefined, `the name of the stream for ${fault}`);
  }
}

/** Errors: usage. */
export function checkArmOptions(where: string, options: ArmOptions): void {
  checkKeys(where, options, ARM_OPTIONS);
  checkChoice(`${where}: redelivery`, options.redelivery ?? 'early', ['early', 'ackWait']);
  for (const key of ['partitionFor', 'recoverWithin'] as const) {
    if (options[key] !== undefined) parsePositiveDuration(`${where}: ${key}`, options[key]);
  }
}

/** `killBeforeAck (worker, JOBS, ack 3)`. */
export function pointText(point: FaultPoint): string {
  const { fault, service, stream, consumer, subject, nth = 1, delay } = point;
  const moment = `${triggerOf(point)} ${nth}${delay === undefined ? '' : ` + ${delay}`}`;
  return `${fault} (${[service, stream, consumer, subject, moment].filter(Boolean).join(', ')})`;
}

/** The line of code that injects the same fault in an ordinary test. */
export function pinLine(point: FaultPoint, options: ArmOptions): string {
  const literals = [point, options].flatMap((object) => {
    const fields = Object.entries(object).map(([key, value]) => `${key}: ${literal(value)}`);
    return fields.length === 0 ? [] : `{ ${fields.join(', ')} }`;
  });
  return `nats.arm(${literals.join(', ')});`;
}

function literal(value: unknown): string {
  return typeof value === 'string' ? `'${value.replace(/['\\]/g, '\\$&')}'` : String(value);
}
