/**
 * Control calls return errors as data, because comlink would drop the code and class of a thrown
 * error.
 */
import { toErrorData, type Reply } from '../../base/errors.js';

/** Runs a control call. A thrown error becomes the error of its reply. */
export function answer<T>(call: () => T): Reply<T> {
  try {
    return { ok: true, value: call() };
  } catch (error) {
    return { ok: false, error: toErrorData(error) };
  }
}

/** Like `answer`, for an asynchronous call. */
export async function answerLater<T>(call: () => Promise<T>): Promise<Reply<T>> {
  try {
    return { ok: true, value: await call() };
  } catch (error) {
    return { ok: false, error: toErrorData(error) };
  }
}
