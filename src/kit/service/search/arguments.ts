/** What is wrong with the arguments of `nats.arm()` and of a search. */
import { ruleError } from '../../../base/errors.js';
import { isObject } from '../../../base/json.js';
import { parseCount, parsePositiveDuration } from '../../../base/units.js';
import { checkKeys, nearest, refusal } from '../../../io/usage-errors.js';
import {
  ARM_OPTIONS,
  isAtRest,
  TRIGGERS,
  type ArmOptions,
  type FaultPoint,
} from './fault-point.js';
import { FAULTS, leavesMessage, SERVICE_FAULTS } from './faults.js';
import { RESPONSES } from './responses.js';

const NAMES = ['service', 'stream', 'consumer', 'subject', 'dependency'] as const;
const FLAGS = [
  'alone',
  'othersAlone',
  'together',
  'amidMessages',
  'sameInstance',
  'dueAtStart',
  'refusedFirst',
  'staysOpen',
  'orderly',
  'pastAnswer',
  'allHang',
  'resetFirst',
  'idleClose',
] as const;

/** Errors: usage. */
export function checkPoint(point: FaultPoint): void {
  if (!isObject(point)) throw refusal('arm', point, "a point, such as { fault: 'killBeforeAck' }");
  checkKeys('arm', point, [
    'fault',
    'at',
    ...NAMES,
    'nth',
    'delay',
    'quiet',
    'hold',
    'exchange',
    'server',
    'response',
    'begins',
    'refusedFor',
    'hangsFor',
    'confirmations',
    'amidNewer',
    'laterRequests',
    ...FLAGS,
  ]);
  const { fault, at, nth = 1, delay, hold = 1, exchange = 1, server } = point;
  checkChoice('arm: fault', fault, SERVICE_FAULTS);
  parseCount('arm: nth', nth, { min: 1 });
  parseCount('arm: hold', hold, { min: 0 });
  parseCount('arm: exchange', exchange, { min: 1 });
  if (server !== undefined) checkChoice('arm: server', server, ['own', 'other', 'leading']);
  if (at !== undefined) checkChoice('arm: at', at, TRIGGERS);
  if (delay !== undefined) parsePositiveDuration('arm: delay', delay);
  if (point.quiet !== undefined) {
    parsePositiveDuration('arm: quiet', point.quiet);
    const isIdleOutage = fault === 'dependencyOutage' && point.exchange === undefined;
    const mayWait =
      fault === 'sigterm' || fault === 'partition' || isIdleOutage || point.idleClose === true;
    if (!mayWait || (at !== 'idle' && at !== 'ready' && at !== 'test'))
      throw ruleError(
        'arm',
        "quiet needs fault: 'sigterm', 'partition' or 'dependencyOutage' without an exchange, and at: 'idle', 'ready' or 'test'",
      );
  }
  if (point.hangsFor !== undefined) {
    parsePositiveDuration('arm: hangsFor', point.hangsFor);
    if (fault !== 'killBeforeDependencyRequest')
      throw ruleError('arm', "hangsFor needs fault: 'killBeforeDependencyRequest'");
  }
  parseCount('arm: confirmations', point.confirmations ?? 1, { min: 1 });
  if (
    point.confirmations !== undefined &&
    point.hangsFor === undefined &&
    point.refusedFirst !== true
  )
    throw ruleError('arm', "confirmations needs hangsFor, such as '5s', or refusedFirst: true");
  for (const key of ['pastAnswer', 'allHang', 'resetFirst'] as const) {
    if (point[key] === true && point.hangsFor === undefined)
      throw ruleError('arm', `${key} needs hangsFor, such as '5s'`);
  }
  if (point.laterRequests !== undefined) {
    checkChoice('arm: laterRequests', point.laterRequests, ['hang', 'reset', 'pass']);
    if (point.resetFirst !== true) throw ruleError('arm', 'laterRequests needs resetFirst: true');
  }
  for (const key of FLAGS) {
    if (typeof (point[key] ?? false) !== 'boolean')
      throw refusal(`arm: ${key}`, point[key], 'true or false');
  }
  const meetsMessages =
    fault === 'sigterm' || fault === 'rollingRestart' || (fault === 'partition' && at === 'test');
  if (point.amidMessages === true && (!meetsMessages || (point.hold ?? 0) === 0))
    throw ruleError(
      'arm',
      "amidMessages needs fault: 'sigterm', 'rollingRestart' or 'partition' with at: 'test', and a hold of 1 or more",
    );
  if (point.sameInstance === true && (!leavesMessage(fault) || point.alone !== true))
    throw ruleError(
      'arm',
      'sameInstance needs a kill before the end of a handler, and alone: true',
    );
  if ([point.alone, point.othersAlone, point.together].filter(Boolean).length > 1)
    throw ruleError('arm', 'alone, othersAlone and together exclude each other; keep one');
  if (point.othersAlone === true && FAULTS[fault].hits !== 'process')
    throw ruleError('arm', "othersAlone needs a kill, or fault: 'sigterm'");
  if (point.dueAtStart === true && !/^(killBefore(Ack|Term|Reply|Publish)|randomKill)$/.test(fault))
    throw ruleError(
      'arm',
      'dueAtStart needs a random kill, or one before an ack, a term, a reply or a publish',
    );
  if (point.amidNewer !== undefined) {
    parseCount('arm: amidNewer', point.amidNewer, { min: 1 });
    if (!['killBeforeAck', 'killBeforeTerm', 'randomKill'].includes(fault) || !point.hold)
      throw ruleError(
        'arm',
        "amidNewer needs fault: 'killBeforeAck', 'killBeforeTerm' or 'randomKill', and a hold, such as hold: 2",
      );
  }
  if (point.refusedFirst === true && (fault !== 'killBeforePublish' || point.dueAtStart === true))
    throw ruleError('arm', "refusedFirst needs fault: 'killBeforePublish', without dueAtStart");
  if (point.refusedFor !== undefined) {
    parsePositiveDuration('arm: refusedFor', point.refusedFor);
    if (point.refusedFirst !== true) throw ruleError('arm', 'refusedFor needs refusedFirst: true');
  }
  if (point.staysOpen === true && !['loseAck', 'loseTerm', 'losePublishAck'].includes(fault))
    throw ruleError('arm', "staysOpen needs fault: 'loseAck', 'loseTerm' or 'losePublishAck'");
  if (point.orderly === true && !fault.startsWith('loseDependency'))
    throw ruleError(
      'arm',
      "orderly needs fault: 'loseDependencyRequest' or 'loseDependencyResponse'",
    );
  if (point.begins !== undefined) {
    checkChoice('arm: begins', point.begins, ['beforeResponse', 'afterResponse']);
    if (fault !== 'dependencyOutage' || point.exchange === undefined)
      throw ruleError('arm', "begins needs fault: 'dependencyOutage' and an exchange");
  }
  if (
    point.idleClose === true &&
    point.begins !== 'afterResponse' &&
    (fault !== 'dependencyOutage' || !isAtRest(point) || point.exchange)
  )
    throw ruleError(
      'arm',
      "idleClose needs fault: 'dependencyOutage', no exchange, and at: 'idle' or 'ready', or quiet",
    );
  for (const key of NAMES) {
    if (typeof (point[key] ?? '') !== 'string') throw refusal(`arm: ${key}`, point[key], 'a name');
  }
  const { frame, hits, withholds } = FAULTS[fault];
  if (withholds === undefined && (point.dependency ?? point.exchange) !== undefined)
    throw ruleError(
      'arm',
      `${fault} is no fault of a dependency: leave out dependency and exchange`,
    );
  if (withholds !== undefined && delay !== undefined)
    throw ruleError('arm', `${fault} comes at an exchange: leave out delay`);
  if (server !== undefined && fault !== 'serverRestart')
    throw ruleError('arm', 'only serverRestart chooses a server: leave out server');
  if (point.response !== undefined) {
    const isKilled = point.refusedFirst === true;
    checkChoice(
      'arm: response',
      point.response,
      isKilled ? ['noResponders', 'electionEnds'] : Object.keys(RESPONSES),
    );
    const losesResponse = fault === 'losePublishAck' && point.staysOpen === true;
    if (fault !== 'refusePublish' && !losesResponse && !isKilled)
      throw ruleError(
        'arm',
        'only refusePublish, refusedFirst and losePublishAck with staysOpen choose a response: leave out response',
      );
  }
  if (frame !== null && (at ?? delay) !== undefined) {
    throw ruleError('arm', `${fault} has its own moment: leave out at and delay`);
  }
  if (hits === 'leader' && point.stream === undefined) {
    throw refusal('arm: stream', undefined, `the name of the stream for ${fault}`);
  }
}

/** Errors: usage. */
export function checkArmOptions(where: string, options: ArmOptions): void {
  checkKeys(where, options, ARM_OPTIONS);
  checkChoice(`${where}: redelivery`, options.redelivery ?? 'early', ['early', 'ackWait']);
  for (const key of ['partitionFor', 'outageFor', 'recoverWithin'] as const) {
    if (options[key] !== undefined) parsePositiveDuration(`${where}: ${key}`, options[key]);
  }
}

/** Errors: usage. */
export function checkFaults(where: string, faults: unknown): void {
  if (!Array.isArray(faults)) throw refusal(where, faults, "a list of faults, such as ['sigterm']");
  for (const fault of faults) checkChoice(where, fault, SERVICE_FAULTS);
}

function checkChoice(where: string, value: unknown, choices: readonly string[]): void {
  if (typeof value === 'string' && choices.includes(value)) return;
  throw refusal(where, value, `one of ${choices.join(', ')}${nearest(String(value), choices)}`);
}
