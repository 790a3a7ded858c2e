/** The HTTP port of a service, and a client that repeats its requests through a fault. */
import { LockstepError, ruleError } from '../../../base/errors.js';
import { parsePositiveDuration } from '../../../base/units.js';
import { LOOPBACK } from '../../../io/ports.js';
import { checkKeys, refusal } from '../../../io/usage-errors.js';
import { passes } from '../../../io/waits.js';
import type { Look, Within } from '../../../testbed/until.js';
import { unlessDebugging } from '../patience.js';
import { fingerprintOf } from '../proxy/digest.js';
import { quietAfterTest, type TestParts } from '../test-parts.js';
import { BODY_MAX_BYTES, FAILURE_HEADER, subjectOf } from './gateway.js';

/** The options of an HTTP request to a service. */
export interface FetchOptions extends Within {
  /** How long each attempt waits for the response. Default 32s. */
  readonly timeout?: string;
  /**
   * False: a request that the service may have received is not sent again. If its response is lost,
   * it gets the status 502. Default true.
   */
  readonly retry?: boolean;
}

/** While nothing listens there is no such pause, because a service may listen before it has loaded its state. */
const PAUSE_AFTER_ERROR_MS = 90;

/** The HTTP front door of a service, from `nats.http()`. */
export class FrontDoor {
  /** A free port for the service to listen on. Pass it in the service's `env` or command. */
  readonly port: number;
  /** For the test's own HTTP clients. It responds with 502 or 503 when the service does not. */
  readonly url: string;
  readonly #parts: TestParts;
  readonly #isGiven: () => boolean;
  #fetching = 0;

  /** @internal */
  constructor(port: number, gatewayPort: number, parts: TestParts, isGiven: () => boolean) {
    this.port = port;
    this.url = `http://${LOOPBACK}:${gatewayPort}`;
    this.#parts = parts;
    this.#isGiven = isGiven;
  }

  /**
   * How many calls of `fetch` are not over.
   *
   * @internal
   */
  get fetching(): number {
    return this.#fetching;
  }

  /**
   * As the global `fetch`, with a path such as `/orders`. The request is sent again until the service
   * responds, and after a fault also until the status is below 500. Redirects are not followed by default.
   *
   * Errors: usage; timeout; workerExited.
   */
  fetch(path: string, init: RequestInit = {}, options: FetchOptions = {}): Promise<Response> {
    const { signal, waits } = this.#parts;
    this.#fetching++;
    const response = waits.guard(this.#fetch(path, init, options));
    return quietAfterTest(
      signal,
      response.finally(() => this.#fetching--),
    );
  }

  async #fetch(path: string, init: RequestInit, options: FetchOptions): Promise<Response> {
    checkKeys('fetch', options, ['within', 'timeout', 'retry']);
    if (typeof path !== 'string' || !path.startsWith('/'))
      throw refusal('fetch', path, "a path, such as '/orders'");
    if (!this.#isGiven())
      throw ruleError('fetch', 'no service has this port: start one with env: { PORT: api.port }');
    const { beforeSend, defaultWithin, pausedMsOf, patience, rejected, isUnderFault } = this.#parts;
    const { timeout = '32s', retry = true } = options;
    const timeoutMs = parsePositiveDuration('fetch: timeout', unlessDebugging(timeout));
    const request = new Request(this.url + path, { redirect: 'manual', ...init });
    const what = `a response to ${request.method} ${path.split('?', 1)[0]!}`;
    const look = (): Promise<Look<Response>> => this.#attempt(request, timeoutMs, retry);
    const label = fingerprintOf(
      `${request.method} ${path}`,
      typeof init.body === 'string' ? init.body : '',
    );
    await beforeSend(
      rejected.positionOf(label),
      subjectOf(request.method, new URL(request.url).pathname),
    );
    const { within = defaultWithin() } = options;
    const pausedMs = pausedMsOf(options);
    const response = await patience.until(what, { within }, look, { pausedMs });
    const isRejected = response.status >= 400 && !response.headers.has(FAILURE_HEADER);
    if (isRejected && isUnderFault()) rejected.add(label);
    return response;
  }

  async #attempt(request: Request, timeoutMs: number, retry: boolean): Promise<Look<Response>> {
    const { signal: over, faults, isUnderFault } = this.#parts;
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), timeoutMs);
    const signal = AbortSignal.any([late.signal, request.signal, over]);
    const response = await fetch(request.clone(), { signal })
      .catch((error: unknown) => {
        if (!late.signal.aborted) throw error;
        return null;
      })
      .finally(() => clearTimeout(timer));
    if (response === null) {
      if (retry) return { seen: 'no response in time' };
      throw new LockstepError('timeout', 'the request got no response in time');
    }
    const failure = response.headers.get(FAILURE_HEADER);
    if (failure === 'refused') return { seen: `nothing listens on port ${this.port}` };
    if (failure === 'tooLarge')
      throw ruleError('fetch', `a body has more than ${BODY_MAX_BYTES / 1_048_576} MiB`);
    const isDue = failure !== null || faults.count > 0 || isUnderFault();
    if (!retry || response.status < 500 || !isDue) return { value: response };
    await response.body?.cancel();
    await passes(PAUSE_AFTER_ERROR_MS, over);
    return { seen: failure === null ? `status ${response.status}` : 'the connection broke' };
  }
}
