/**
 * A user's service in a test: a process or a thread that the test can start, kill, freeze and cut
 * off like a server. It has its own connection to the servers. Its log is kept if the test fails.
 */
import { LockstepError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { parseCount, parsePositiveDuration } from '../../base/units.js';
import { textIn } from '../../io/directory.js';
import { Holds } from '../../nats/servers/holds.js';
import type { Way } from '../../nats/servers/route-proxy.js';
import { checkKeys } from '../../io/usage-errors.js';
import type { FaultLog, Strike } from './fault-log.js';
import type { ClientProxies } from './client-proxies.js';
import type { Healings, Lasting } from './healings.js';
import { lastWords } from './log-tail.js';
import { loseAtRandom } from './packet-loss.js';
import type { Command, ServiceFunction } from './program.js';
import { run, type Running } from './launch.js';
import type { ServiceOptions } from './service-options.js';
import { until, type Look, type Within } from './until.js';

export interface ServiceCut extends Lasting {
  /** Holds back only what the service sends, including acknowledgements. It still receives. */
  readonly oneWay?: boolean;
}

export interface ServiceLoss extends Lasting {
  /** The mean time between two breaks of its connections. Default 1s. */
  readonly every?: string;
  /** Determines the moments of the breaks. Default 1. */
  readonly seed?: number;
}

/** @internal */
export interface ServicePlace {
  readonly name: string;
  readonly gates: ClientProxies;
  /** The path of its log. */
  readonly log: string;
  readonly healings: Healings;
  readonly faults: FaultLog;
  /** Called when a fault of the test struck the service. */
  readonly onFault: (strike: Strike) => Promise<void>;
}

export class Service implements AsyncDisposable {
  readonly name: string;
  readonly #program: Command | ServiceFunction;
  readonly #options: ServiceOptions;
  readonly #place: ServicePlace;
  readonly #freezes = new Holds(() => {
    this.#current?.thaw();
    this.#place.faults.healed('freeze', this.name);
  });
  #current: Running | null = null;
  /** The size of the log written by earlier runs of this service, in characters. */
  #logFrom = 0;
  /** Whether an error has already reported that the process ended. */
  #isReported = false;
  #isClosed = false;

  /** @internal */
  constructor(program: Command | ServiceFunction, options: ServiceOptions, place: ServicePlace) {
    this.name = place.name;
    this.#program = program;
    this.#options = options;
    this.#place = place;
  }

  /**
   * Starts the service and waits until it is ready. Errors: usage, if it is running or its test is
   * over; timeout; harness.
   */
  async start(options: Within = {}): Promise<void> {
    if (this.#isClosed) throw new LockstepError('usage', `${this.name}: the test is over`);
    if (this.#current?.ended === null) {
      throw new LockstepError('usage', `${this.name} is running: kill it or stop it first`);
    }
    this.#isReported = false;
    this.#logFrom = textIn(this.logFile).length;
    const { cwd } = this.#options;
    const { urls } = this.#place.gates;
    this.#current = run(this.#program, { cwd, urls, log: this.logFile, env: this.#env(urls) });
    this.#record('starting');
    void this.#recordEnd(this.#current);
    await this.ready(options);
    this.#record('ready');
  }

  /** Errors: timeout, with what is missing; workerExited, if the process ended. */
  ready(options: Within = {}): Promise<void> {
    const { within } = this.#options;
    const given = within === undefined ? options : { within, ...options };
    return until(`${this.name} to be ready`, given, () => this.#look());
  }

  /** Waits until the log since the last start contains this text. Errors: timeout; workerExited. */
  logged(text: string | RegExp, options: Within = {}): Promise<void> {
    const what = typeof text === 'string' ? `"${plain(text)}"` : String(text);
    return until(`${this.name} to log ${what}`, options, () => {
      if (isIn(text, this.log)) return Promise.resolve({ value: undefined });
      this.#checkRunning();
      return Promise.resolve({ seen: lastWords(this.log) });
    });
  }

  /**
   * Kills the service and everything that it started, like `kill -9`. Resolves when the process is
   * gone.
   */
  async kill(): Promise<void> {
    const server = this.server();
    await this.#running.end('SIGKILL');
    this.#place.gates.dropHeld();
    await this.#struck('kill', server === null ? '' : ` on ${server}`);
  }

  /** Ends the service with SIGTERM, a thread with its signal, and kills it after 5 s. */
  async stop(): Promise<void> {
    await this.#running.end('SIGTERM');
    await this.#struck('stop');
  }

  /** Stops the service and starts it again, like a deployment. */
  async restart(options: Within = {}): Promise<void> {
    await this.stop();
    await this.start(options);
  }

  /** Freezes the service. It does not respond, but its connections stay open. */
  async freeze(options: Lasting = {}): Promise<void> {
    const running = this.#running;
    this.#place.healings.begin('freeze', options, () => this.#freezes.acquire());
    await running.freeze();
    await this.#struck('freeze');
  }

  /** Ends all freezes. Otherwise the service continues when the last of them is over. */
  thaw(): void {
    this.#freezes.releaseAll();
  }

  /**
   * Holds back everything between the service and all servers without closing the connections.
   * Returns a function that ends this.
   */
  async partition({ oneWay = false, ...options }: ServiceCut = {}): Promise<() => Promise<void>> {
    const ways: readonly Way[] = oneWay ? ['there'] : ['there', 'back'];
    return this.#lasting('cut', options, () => this.#place.gates.hold(ways));
  }

  /** Another name for `partition`. */
  cut(options: ServiceCut = {}): Promise<() => Promise<void>> {
    return this.partition(options);
  }

  /**
   * Delays what the service sends, as if the server were far away. Returns a function that ends
   * this.
   */
  async delay(by: string, options: Lasting = {}): Promise<() => Promise<void>> {
    const ms = parsePositiveDuration('delay', by);
    return this.#lasting('delay', options, () => this.#place.gates.delay(ms), ` by ${by}`);
  }

  /**
   * Breaks its connections at random moments, each time with what was sent shortly before in both
   * directions. Returns a function that ends this.
   */
  async lose(options: ServiceLoss = {}): Promise<() => Promise<void>> {
    checkKeys('lose', options, ['every', 'seed', 'for']);
    const { every = '1s', seed = 1, ...lasting } = options;
    const everyMs = parsePositiveDuration('lose: every', every);
    const plan = { everyMs, seed: parseCount('lose: seed', seed, { min: 0 }) };
    const onBreak = (nth: number): void => {
      void this.#struck('break', ` (number ${nth}, seed ${seed})`);
    };
    return this.#lasting('loss', lasting, () => loseAtRandom(this.#place.gates, plan, onBreak));
  }

  /** Resets its connections once. A client then reconnects. */
  async disconnect(): Promise<void> {
    this.#place.gates.reject()();
    await this.#struck('disconnect');
  }

  /** The server to which the service is connected; null: none. */
  server(): string | null {
    return this.#place.gates.connected[0] ?? null;
  }

  /** The output of the service since its last start. */
  get log(): string {
    return textIn(this.logFile).slice(this.#logFrom);
  }

  get logFile(): string {
    return this.#place.log;
  }

  /** Why the service ended by itself; null: it did not. */
  get died(): string | null {
    const current = this.#current;
    if (typeof current?.ended !== 'string' || current.isEndedByUs) return null;
    return `${this.name} ${current.ended}; ${lastWords(this.log)}`;
  }

  /** As `died`, but null if a failed call of the test has already reported it. */
  get diedUnseen(): string | null {
    return this.#isReported ? null : this.died;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#current?.end('SIGKILL');
    await this.#place.gates[Symbol.asyncDispose]();
  }

  #struck(fault: string, detail = ''): Promise<void> {
    return this.#place.onFault({ fault, on: this.name, detail });
  }

  /**
   * Returns a function that ends the fault.
   *
   * @param begin  starts the fault, and returns a function that ends it
   */
  async #lasting(
    fault: string,
    options: Lasting,
    begin: () => () => void,
    detail = '',
  ): Promise<() => Promise<void>> {
    const { healings, faults } = this.#place;
    const heal = healings.begin(fault, options, () => {
      const end = begin();
      return () => {
        end();
        faults.healed(fault, this.name);
      };
    });
    await this.#struck(fault, detail);
    return heal;
  }

  #record(state: 'starting' | 'ready' | 'ended', reason?: string): void {
    const event = { slot: this.name, what: 'service', state } as const;
    this.#place.faults.process(reason === undefined ? event : { ...event, reason });
  }

  async #recordEnd(running: Running): Promise<void> {
    await running.gone;
    this.#freezes.releaseAll();
    this.#record('ended', running.isEndedByUs ? undefined : (running.ended ?? undefined));
  }

  get #running(): Running {
    if (this.#current?.ended === null) return this.#current;
    throw new LockstepError('usage', this.died ?? `${this.name} is not running`);
  }

  async #look(): Promise<Look<void>> {
    this.#checkRunning();
    const { ready } = this.#options;
    const server = this.server();
    if (ready === undefined && server !== null) return { value: undefined };
    if (typeof ready === 'function' && (await ready())) return { value: undefined };
    if (isIn(ready, this.log)) return { value: undefined };
    const connected = server === null ? 'not connected to a server' : `connected to ${server}`;
    return { seen: `${connected}, ${lastWords(this.log)}` };
  }

  /** Errors: workerExited. */
  #checkRunning(): void {
    if (this.#current?.ended === null) return;
    this.#isReported = true;
    throw new LockstepError('workerExited', this.died ?? `${this.name} is not running`);
  }

  #env(urls: readonly string[]): NodeJS.ProcessEnv {
    const { env = {} } = this.#options;
    const outer = Object.entries(process.env).filter(([name]) => !name.startsWith('VITEST'));
    const own = typeof env === 'function' ? env(urls) : env;
    return { ...Object.fromEntries(outer), NATS_URL: urls.join(','), ...own };
  }
}

function isIn(pattern: unknown, text: string): boolean {
  if (typeof pattern === 'string') return text.includes(pattern);
  return pattern instanceof RegExp && new RegExp(pattern.source, pattern.flags).test(text);
}
