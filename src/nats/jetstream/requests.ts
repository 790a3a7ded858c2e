/**
 * Sends requests to JetStream. An answer is returned as JSON, and a server's error as one of ours.
 */
import { ErrorCode, type NatsConnection } from 'nats';
import { LockstepError } from '../../base/errors.js';
import { numberOf, type Json } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { API_ERROR } from '../assumptions.js';
import { whyGivenUp } from '../connect/reconnect.js';
import type { Settings } from '../connect/settings.js';
import { forbidden } from './permission-errors.js';
import { requestTurn } from './load-limits.js';
import { wrongTypeText } from './wrong-type.js';

/**
 * Errors: originRefused, with the server's error number as detail; timeout; or the reason why
 * lockstep gave up the connection.
 */
export async function requestJson(
  connection: NatsConnection,
  { apiPrefix, timeoutMs }: Pick<Settings, 'apiPrefix' | 'timeoutMs'>,
  path: string,
  body: Json = {},
): Promise<Json> {
  const subject = `${apiPrefix}.${path}`;
  await requestTurn(connection);
  try {
    const answer = await connection.request(subject, JSON.stringify(body), { timeout: timeoutMs });
    return checked(subject, answer.json());
  } catch (error) {
    if (error instanceof LockstepError) throw error;
    throw whyGivenUp(connection) ?? failureOf(subject, error);
  }
}

/** The server's error number; null for other errors. */
export function apiErrorOf(error: unknown): number | null {
  const number = error instanceof LockstepError ? error.detail?.['apiError'] : undefined;
  return typeof number === 'number' ? number : null;
}

/** Null: the server answered with one of these error numbers. */
export function unlessApiError<T>(asked: Promise<T>, ...numbers: number[]): Promise<T | null> {
  return asked.catch((error: unknown) => {
    if (numbers.some((number) => number === apiErrorOf(error))) return null;
    throw error;
  });
}

/** Whether a stream accepts no read-only consumer. Its leader is then asked for each message. */
export function takesNoReader(error: unknown): boolean {
  const { workQueue, tooManyConsumers, deliverCycle } = API_ERROR;
  const codes: readonly (number | null)[] = [workQueue, tooManyConsumers, deliverCycle];
  return codes.includes(apiErrorOf(error));
}

/** Whether there is no JetStream to answer requests. */
export function isNotEnabled(error: unknown): boolean {
  const number = apiErrorOf(error);
  if (number === API_ERROR.notEnabled || number === API_ERROR.notEnabledForAccount) return true;
  return hasNoResponders(error);
}

/** Whether nobody has subscribed to the subject of a request. */
export function hasNoResponders(error: unknown): boolean {
  return error instanceof LockstepError && error.detail?.['noResponders'] === true;
}

/** Whether an answer came that tells neither a result nor an error. */
export function isMalformed(error: unknown): boolean {
  return error instanceof LockstepError && error.detail?.['malformed'] === true;
}

/**
 * Whether a stream has no room for a message. Only the text tells: a store that is closing answers
 * with the same status and error number, 503 and 10077.
 */
export function isStreamFull(error: unknown): boolean {
  return (
    error instanceof Error &&
    /maximum (bytes|messages)( per subject)? exceeded|message too? large/.test(error.message)
  );
}

/** Whether a retry may succeed: a leader may be moving, or a server starting. */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof LockstepError) || isStreamFull(error)) return false;
  const { noResponders, status, apiError } = error.detail ?? {};
  if (apiError === API_ERROR.notEnabled || apiError === API_ERROR.notEnabledForAccount)
    return false;
  return error.code === 'timeout' || noResponders === true || status === 503;
}

/** Turns a transient error into a timeout once retries end, because the outcome is unknown. */
export function givenUp(error: unknown): unknown {
  if (!(error instanceof LockstepError) || !isTransient(error)) return error;
  return new LockstepError('timeout', error.message, error.detail);
}

export function checked(subject: string, answer: unknown): Json {
  if (typeof answer !== 'object' || answer === null) {
    const text = `${subject}: the answer is not a JSON object`;
    throw new LockstepError('originRefused', text, { malformed: true });
  }
  const { error } = answer as { readonly error?: Json };
  if (error === undefined) return answer as Json;
  const number = numberOf(error['err_code']);
  const description = String(error['description']);
  const text = `${subject}: ${plain(wrongTypeText(description) ?? description)} (${number})`;
  const status = numberOf(error['code']);
  throw new LockstepError('originRefused', text, { apiError: number, status });
}

export function failureOf(subject: string, error: unknown): LockstepError {
  const { code, message } = error as { readonly code?: unknown; readonly message?: unknown };
  const { permissionContext: context } = error as {
    readonly permissionContext?: { readonly subject?: string; readonly operation?: string };
  };
  switch (code) {
    case ErrorCode.NoResponders:
      return new LockstepError('originRefused', `${subject}: nobody answers`, {
        noResponders: true,
      });
    case ErrorCode.PermissionsViolation:
      return forbidden(
        context?.operation === 'subscription' ? 'subscribe' : 'publish',
        context?.subject ?? subject,
      );
    case ErrorCode.Timeout:
    case ErrorCode.Disconnect:
    case ErrorCode.ConnectionClosed:
      return new LockstepError('timeout', `${subject}: no answer`);
    default:
      return new LockstepError('originRefused', `${subject}: ${plain(String(message))}`);
  }
}
