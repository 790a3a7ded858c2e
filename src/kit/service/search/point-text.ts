/** A fault point as words, and as a line of code. */
import { counted } from '../../../base/text.js';
import type { ArmOptions, FaultPoint } from './fault-point.js';
import { triggerOf } from './faults.js';
import { responseOf } from './responses.js';

/** `killBeforeAck (worker, JOBS, ack 3)`. */
export function pointText(point: FaultPoint): string {
  const {
    fault,
    service,
    stream,
    consumer,
    subject,
    nth = 1,
    delay,
    dependency,
    exchange,
    server,
  } = point;
  const moment = `${triggerOf(point)} ${nth}${delay === undefined ? '' : ` + ${delay}`}`;
  const other = [dependency, exchange === undefined ? '' : `exchange ${exchange}`]
    .filter(Boolean)
    .join(' ');
  const parts = [
    service,
    stream,
    consumer,
    subject,
    moment,
    other,
    responseOf(point).label,
    server && `${server} server`,
    point.quiet && `quiet for ${point.quiet}`,
    point.amidMessages === true && 'amid messages',
    point.sameInstance === true && 'same instance',
    point.othersAlone === true && 'others alone',
    point.together === true && 'together',
    point.alone === false && 'all connected',
    point.dueAtStart === true && 'due at its start',
    point.amidNewer !== undefined && `amid ${counted(point.amidNewer, 'newer message')}`,
    point.staysOpen === true && 'open connection',
    point.begins === 'beforeResponse' && 'before the response',
    point.begins === 'afterResponse' && 'after the response',
    point.resetFirst === true && 'after a reset',
    point.laterRequests !== undefined && `later requests ${point.laterRequests}`,
    point.refusedFirst === true &&
      `after a refusal${point.refusedFor ? ` of ${point.refusedFor}` : ''}`,
    point.hangsFor !== undefined && `hanging for ${point.hangsFor}`,
    point.pastAnswer === true && 'past the answer',
    point.confirmations !== undefined && `until confirmation ${point.confirmations}`,
    point.allHang === true && 'with all later requests',
    point.orderly === true && 'orderly close',
    point.idleClose === true && 'idle close',
  ];
  return `${fault} (${parts.filter(Boolean).join(', ')})`;
}

/** As `pointText`, but with `hold` where only that tells a point from one of the others. */
export function labelAmong(point: FaultPoint, others: readonly FaultPoint[]): string {
  const text = pointText(point);
  const { hold } = point;
  const isShared = others.some((other) => other.hold !== hold && pointText(other) === text);
  return isShared && hold !== undefined ? `${text.slice(0, -1)}, hold ${hold})` : text;
}

/** The same for points that inject the same fault. */
export function pointKey(point: FaultPoint): string {
  return `${pointText(point)} ${point.hold ?? ''}`;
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
