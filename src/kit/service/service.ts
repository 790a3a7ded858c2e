/**
 * A user's service in a test: a process or a thread that the test can start, kill, freeze and
 * partition like a server. It reaches the servers through proxies of its own.
 */
import { getOrInsert } from '../../base/collections.js';
import { checkWord, LockstepError, ruleError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { counted } from '../../base/text.js';
import { parseCount, parsePositiveDuration } from '../../base/units.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { poll } from '../../io/waits.js';
import { Holds } from '../../nats/servers/holds.js';
import type { Way } from '../../nats/servers/passage.js';
import { MET, type Look, type Within } from '../../testbed/until.js';
import { isDebugging } from '../environment.js';
import { timestamp } from './clock.js';
import type { Lasting } from './healings.js';
import { isCommand, run, type Running } from './launch.js';
import { LogEcho } from './log-echo.js';
import type { Wiring } from './outside/outside.js';
import { unlessDebugging } from './patience.js';
import type { Command, ServiceFunction } from './program.js';
import type { ClientProxies } from './proxy/client-proxies.js';
import { loseAtRandom } from './proxy/packet-loss.js';
import { logTail, ServiceLog } from './service-log.js';
import type { ServiceOptions } from './service-options.js';
import type { TestParts } from './test-parts.js';

/** The options for a partition between a service and the servers. */
export interface ServiceCut extends Lasting {
  /**
   * Holds back only one direction: what the service sends (`'outgoing'` or true), or what it
   * receives (`'incoming'`).
   */
  readonly oneWay?: boolean | 'outgoing' | 'incoming';
}

/** The options for packet loss on a service's connections. */
export interface ServiceLoss extends Lasting {
  /** The mean time between two breaks of its connections. Default 1s. */
  readonly every?: string;
  /** Determines the moments of the breaks. Default 1. */
  readonly seed?: number;
}

/** The options for stopping a service gracefully. */
export interface StopOptions {
  /** Kills the service and fails if it still runs after this time. Default: its `stopWithin`. */
  readonly within?: string;
  /** Accepts a shutdown that exits with an error or has to be killed. */
  readonly unclean?: 'allowed';
}

/** How a service shut down. */
export interface StopResult {
  /** `failed`: the service exited with an error. `killed`: it did not exit in time. */
  readonly shutdown: 'clean' | 'failed' | 'killed';
}

/** @internal */
export interface ServicePlace {
  readonly name: string;
  /** The name of the first instance of this service. */
  readonly group: string;
  readonly proxies: ClientProxies;
  readonly wiring: Wiring;
  readonly logFile: string;
  readonly parts: TestParts;
}

const WAYS = new Map<unknown, readonly Way[]>([
  [false, ['there', 'back']],
  [true, ['there']],
  ['outgoing', ['there']],
  ['incoming', ['back']],
]);
const STOP_WITHIN = '5s';
/** A service may say that it is ready shortly before it connects. */
const FIRST_CONNECTION = { withinMs: 3_000, everyMs: 10 };
/** The pause before a restart doubles with each exit. */
const RESTART_MIN_MS = 100;
const RESTART_MAX_MS = 2_000;
/** A wait that the service fulfilled just before it ended gets this long to notice that. */
const LAST_LOOK_MS = 200;
/** The end of the log in which errors look for the last words. */
const TAIL_BYTES = 65_536;

/** A program under test, started with `nats.service()`. */
export class Service implements AsyncDisposable {
  readonly name: string;
  /** @internal */
  readonly group: string;
  /** @internal */
  readonly isFunction: boolean;
  /** @internal */
  readonly proxies: ClientProxies;
  /** @internal */
  readonly output: ServiceLog;
  readonly #program: Command | ServiceFunction;
  readonly #options: ServiceOptions;
  readonly #parts: TestParts;
  readonly #wiring: Wiring;
  readonly #echo: LogEcho | null;
  readonly #freezes = new Holds(() => {
    this.#current?.thaw();
    this.#parts.healings.endFreezes(this);
    this.#parts.faults.healed('freeze', this.name);
  });
  #current: Running | null = null;
  /** `up` includes the pause before an automatic restart. */
  #state: 'up' | 'stopped' | 'died' = 'stopped';
  #restart: NodeJS.Timeout | undefined;
  /** Whether an armed fault puts the restart off. */
  #isKeptDown = false;
  readonly #stops: { readonly fromMs: number; untilMs: number }[] = [];
  /** The latest process that an armed fault has killed. It is not to blame for a shutdown that this ends. */
  #struck: Running | null = null;
  #exits = 0;
  /** When and how a process last ended by itself. */
  #lastExit = { atMs: 0, text: '' };
  /** The size of the log when the test started the service. */
  #startOffset = 0;
  /** Whether the present process is ready. */
  #isReady: () => boolean | Promise<boolean> = () => false;
  #wasReady = false;
  #knowsAllServers = true;
  #hasChildren = false;
  #wasUnfinished = false;
  /** Whether an error has already reported that the process ended. */
  #isReported = false;

  /** @internal */
  constructor(program: Command | ServiceFunction, options: ServiceOptions, place: ServicePlace) {
    this.name = place.name;
    this.group = place.group;
    this.isFunction = !isCommand(program);
    this.proxies = place.proxies;
    this.output = new ServiceLog(place.logFile);
    this.#program = program;
    this.#options = options;
    this.#parts = place.parts;
    this.#wiring = place.wiring;
    this.#echo = isDebugging()
      ? new LogEcho(this.name, place.logFile, place.parts.traffic.redactor)
      : null;
    this.#parts.traffic.logs.set(this.name, this.output);
    this.#parts.waits.dependOn({ check: () => this.#checkAlive(), remark: () => this.#restarts });
  }

  /**
   * Starts the service and waits until it is ready. Errors: usage, if it is running or its test is
   * over; timeout; workerExited.
   */
  async start(options: Within = {}): Promise<void> {
    if (this.#parts.signal.aborted) throw ruleError(this.name, 'the test is over');
    if (this.#current?.ended === null) {
      throw new LockstepError('usage', `${this.name} is running: kill it or stop it first`);
    }
    this.#startOffset = this.output.size;
    this.#launch();
    await this.ready(options);
  }

  /** Errors: timeout, with what is missing; workerExited, if the process ended. */
  ready(options: Within = {}): Promise<void> {
    const { within } = this.#options;
    const given = within === undefined ? options : { within, ...options };
    const wait = this.#parts.patience.until(`${this.name} to be ready`, given, () =>
      this.#lookReady(),
    );
    return this.#parts.waits.add('ready', wait);
  }

  /** Waits until `log` contains this text. Errors: timeout; workerExited. */
  logged(text: string | RegExp, options: Within = {}): Promise<void> {
    if (typeof text !== 'string' && !((text as unknown) instanceof RegExp)) {
      return Promise.reject(refusal('logged', text, 'a text or a regular expression'));
    }
    const what = typeof text === 'string' ? `"${plain(text)}"` : String(text);
    const searches = new Map<number, () => boolean>();
    const look = (): Look<void> => {
      const from = this.#startOffset;
      if (getOrInsert(searches, from, () => this.output.search(text, from))()) return MET;
      this.#checkUp();
      return { seen: this.#tail };
    };
    const { patience, pausedMsOf, waits } = this.#parts;
    const pace = { pausedMs: pausedMsOf(options) };
    return waits.add('logged', patience.until(`${this.name} to log ${what}`, options, look, pace));
  }

  /** Kills the service and all its processes with SIGKILL. Resolves when they have ended. */
  async kill(): Promise<void> {
    await this.#kill(this.#takeDown());
  }

  /**
   * Sends SIGTERM to the service's process group, or aborts the signal of a thread, and waits until all
   * its processes have ended. Without a time limit it kills them after 5 s, and says so in its result.
   *
   * Errors: checkFailed, if the service exits with an error or exceeds a given time limit.
   */
  async stop(options: StopOptions = {}): Promise<StopResult> {
    checkKeys('stop', options, ['within', 'unclean']);
    checkWord('stop: unclean', options.unclean, 'allowed');
    if (options.within !== undefined) parsePositiveDuration('stop: within', options.within);
    const running = this.#takeDown();
    running.survey();
    const stop = { fromMs: timestamp(), untilMs: Infinity };
    this.#stops.push(stop);
    return this.#stop(running, options).finally(() => (stop.untilMs = timestamp()));
  }

  /**
   * Whether the test was stopping it at this time.
   *
   * @internal
   */
  wasStoppingAt(atMs: number): boolean {
    return this.#stops.some(({ fromMs, untilMs }) => fromMs <= atMs && atMs <= untilMs);
  }

  /** Stops the service and starts it again, like a deployment. `within` limits the start. */
  async restart(options: Within & Pick<StopOptions, 'unclean'> = {}): Promise<void> {
    checkKeys('restart', options, ['within', 'unclean']);
    const { unclean, ...within } = options;
    await this.stop(unclean === undefined ? {} : { unclean });
    await this.start(within);
  }

  /** Freezes the service. It does not respond, but its connections stay open. */
  async freeze(options: Lasting = {}): Promise<void> {
    const running = this.#current;
    if (running?.ended !== null) throw this.#notRunning('usage');
    this.#parts.healings.beginFreeze(this, options, () => this.#freezes.acquire());
    // A thread freezes at its next turn, and a short freeze must not end before that.
    const release = this.#freezes.acquire();
    try {
      await running.freeze();
      this.#recordFault('freeze');
    } finally {
      release();
    }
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
    const ways = WAYS.get(oneWay);
    if (ways === undefined) throw refusal('oneWay', oneWay, "'outgoing', 'incoming' or a boolean");
    return this.#lasting('cut', options, () => this.proxies.hold(ways));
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
    return this.#lasting('delay', options, () => this.proxies.delay(ms), ` by ${by}`);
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
      this.#recordFault('break', ` (number ${nth}, seed ${seed})`);
    };
    return this.#lasting('loss', lasting, () => loseAtRandom(this.proxies, plan, onBreak));
  }

  /** Resets its connections once. If it is reconnecting, this waits until it has one. */
  async disconnect(): Promise<void> {
    if (this.server() === null) {
      await this.#untilProxied('disconnect');
      await this.#parts.patience.until(`${this.name} to have a connection`, {}, () => {
        this.#checkUp();
        return this.server() === null ? { seen: this.#tail } : MET;
      });
    }
    this.proxies.reject()();
    this.#recordFault('disconnect');
  }

  /**
   * Whether it has a port of `nats.http()`.
   *
   * @internal
   */
  get hasPort(): boolean {
    return this.#wiring.hasPort();
  }

  /** The server to which the service is connected; null: none. */
  server(): string | null {
    return this.proxies.connected[0] ?? null;
  }

  /** The output of the service since the test last started it. */
  get log(): string {
    return this.output.textFrom(this.#startOffset);
  }

  get logFile(): string {
    return this.output.path;
  }

  /** Why the service ended by itself; null: it did not, or it is restarted. */
  get died(): string | null {
    const current = this.#current;
    if (typeof current?.ended !== 'string' || current.isEndedByUs) return null;
    if (this.#state !== 'died' && this.#isSupervised) return null;
    return `${this.name} ${current.ended}; ${this.#tail}`;
  }

  /** As `died`, but null if a failed call of the test has already reported it. */
  get diedUnseen(): string | null {
    return this.#isReported ? null : this.died;
  }

  /** How often the service ended by itself and was restarted. */
  get exits(): number {
    return this.#exits;
  }

  /**
   * Whether it runs or is about to be restarted.
   *
   * @internal
   */
  get isUp(): boolean {
    return this.#state === 'up';
  }

  /**
   * False if the test has given it the address of one server only.
   *
   * @internal
   */
  get knowsAllServers(): boolean {
    return this.#knowsAllServers;
  }

  /**
   * Whether its program had started other processes when it was ready.
   *
   * @internal
   */
  get hasChildren(): boolean {
    return this.#hasChildren;
  }

  /**
   * Whether its function had not returned when an armed fault ended its thread.
   *
   * @internal
   */
  get wasUnfinished(): boolean {
    return this.#wasUnfinished;
  }

  /**
   * Ends the process for an armed fault, waits until the next one is ready, and returns from when
   * it could start. The signal is sent at once, and after SIGKILL no further frame of the process passes.
   *
   * @param whileDown  runs between the two processes
   * @internal
   */
  async interrupt(signal: 'SIGKILL' | 'SIGTERM', whileDown?: () => Promise<void>): Promise<number> {
    const running = this.#current!;
    const { stopWithin: within = STOP_WITHIN } = this.#options;
    if (signal === 'SIGKILL') this.#struck = running;
    const ending = signal === 'SIGKILL' ? this.#kill(running) : this.#stop(running, { within });
    if (signal === 'SIGKILL') this.proxies.observer.onKill();
    await (whileDown === undefined ? ending : this.#keepDown(running, ending.then(whileDown)));
    const endedMs = Date.now();
    this.#wasUnfinished ||= 'isUnfinished' in running && running.isUnfinished;
    if (this.#state === 'up') await this.ready();
    return endedMs;
  }

  /** @internal */
  async lookSettled(): Promise<Look<void>> {
    if (this.#state === 'stopped' || (this.#state === 'died' && this.#isReported)) return MET;
    if (!this.#wasReady || this.#current?.ended !== null) {
      const look = await this.#lookReady();
      if ('seen' in look) return look;
    }
    const { hasConnected, process: running } = this.proxies.observer;
    const { awaited, mayRetryUnseen, mayRetryDependency } = running;
    if (hasConnected && this.server() === null) return { seen: `not connected, ${this.#tail}` };
    if (mayRetryUnseen) return { seen: 'it has just reconnected, and may retry what was lost' };
    if (mayRetryDependency) return { seen: 'a dependency has just failed, and it may retry' };
    return awaited === null
      ? MET
      : { seen: `it may yet retry ${plain(awaited)}, whose attempt has failed` };
  }

  /**
   * Whether it waits for a dependency, or uses or waits for a processor.
   *
   * @internal
   */
  get isHeldUp(): boolean {
    const running = this.#current;
    if (running?.ended !== null) return false;
    return this.proxies.observer.process.asking.size > 0 || running.isRunnable;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#state === 'up') this.#state = 'stopped';
    clearTimeout(this.#restart);
    await this.#current?.end('SIGKILL');
    this.output[Symbol.dispose]();
    this.#echo?.[Symbol.dispose]();
    await this.proxies[Symbol.asyncDispose]();
  }

  #launch(): void {
    const { cwd, ready = () => this.server() !== null } = this.#options;
    const { urls, observer } = this.proxies;
    const { rewrite } = this.#wiring;
    clearTimeout(this.#restart);
    observer.onRestart();
    this.#isReady =
      typeof ready === 'function' ? ready : this.output.search(ready, this.output.size);
    const running = run(this.#program, {
      cwd,
      urls,
      log: this.logFile,
      env: this.#env(urls),
      rewrite,
    });
    this.#current = running;
    this.#state = 'up';
    this.#isReported = false;
    this.#wasReady = false;
    this.#recordState('starting');
    void running.gone.then(() => this.#onEnded(running));
  }

  async #keepDown(running: Running, until: Promise<void>): Promise<void> {
    this.#isKeptDown = true;
    clearTimeout(this.#restart);
    try {
      await until;
    } finally {
      this.#isKeptDown = false;
      if (this.#state === 'up' && running === this.#current) this.#launch();
    }
  }

  #onEnded(running: Running): void {
    const { isEndedByUs, ended } = running;
    this.#freezes.releaseAll();
    this.#recordState('ended', isEndedByUs ? undefined : (ended ?? undefined));
    if (this.#state !== 'up' || running !== this.#current) return;
    if (!isEndedByUs) this.#lastExit = { atMs: performance.now(), text: `${ended}; ${this.#tail}` };
    if (!isEndedByUs && !this.#isSupervised) {
      this.#state = 'died';
      return;
    }
    if (this.#isKeptDown && isEndedByUs) return;
    const pauseMs = isEndedByUs ? 0 : RESTART_MIN_MS * 2 ** this.#exits++;
    this.#restart = setTimeout(() => this.#launch(), Math.min(pauseMs, RESTART_MAX_MS));
  }

  get #isSupervised(): boolean {
    return this.#options.supervised ?? this.#parts.isUnderFault();
  }

  /** Returns the process, which is not restarted once it ends. Errors: usage. */
  #takeDown(): Running {
    if (this.#state !== 'up' && this.#current?.ended !== null) throw this.#notRunning('usage');
    this.#state = 'stopped';
    clearTimeout(this.#restart);
    return this.#current!;
  }

  async #kill(running: Running): Promise<void> {
    const server = this.server();
    const { process: killed } = this.proxies.observer;
    const ending = running.end('SIGKILL');
    this.#recordFault('kill', server === null ? '' : ` on ${server}`);
    await ending;
    killed.isEnded = true;
    this.proxies.dropHeld();
  }

  async #stop(running: Running, options: StopOptions): Promise<StopResult> {
    const { within: limit = this.#options.stopWithin, unclean } = options;
    const within = limit ?? STOP_WITHIN;
    this.#recordFault('stop');
    const shutdown = await running.end(
      'SIGTERM',
      parsePositiveDuration('within', unlessDebugging(within)),
    );
    if (this.#struck === running) return { shutdown: 'killed' };
    const isKilled = shutdown === 'killed';
    if (isKilled) this.#recordFault('kill', ` (still running ${within} after SIGTERM)`);
    const isWrong = isKilled ? limit !== undefined : shutdown === 'failed';
    if (!isWrong || unclean === 'allowed') return { shutdown };
    const hint = this.isFunction
      ? ' (a function that reads or copies its signal has to end after the abort)'
      : '';
    const how = isKilled
      ? `was still running ${within} after SIGTERM, and was killed${hint}`
      : `${running.ended ?? 'failed'} during its shutdown`;
    throw new LockstepError('checkFailed', `${this.name} ${how}; ${this.#tail}`);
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
    const { healings, faults } = this.#parts;
    if (!this.proxies.observer.hasConnected) await this.#untilProxied(fault);
    const heal = healings.begin(fault, options, () => {
      const end = begin();
      return () => {
        end();
        faults.healed(fault, this.name);
      };
    });
    this.#recordFault(fault, detail);
    return heal;
  }

  /** A network fault would have no effect on a service that bypasses its proxies. Errors: usage. */
  async #untilProxied(fault: string): Promise<void> {
    if (await poll(FIRST_CONNECTION, () => this.proxies.observer.hasConnected)) return;
    const fix = 'let it read NATS_URL, or pass env: (urls) => ({ BROKER: urls.join() })';
    throw ruleError(fault, `${this.name} has never connected through its own URLs: ${fix}`);
  }

  #recordFault(fault: string, detail = ''): void {
    this.#parts.faults.add({ fault, on: this.name, detail }, this.#parts.traffic.lastAcked);
  }

  #recordState(state: 'starting' | 'ready' | 'ended', reason?: string): void {
    this.output.sample();
    const event = { slot: this.name, what: 'service', state } as const;
    this.#parts.faults.process(reason === undefined ? event : { ...event, reason });
  }

  async #lookReady(): Promise<Look<void>> {
    this.#checkUp();
    const current = this.#current!;
    if (current.ended !== null) return { seen: `it ${current.ended}, ${this.#tail}` };
    const server = this.server();
    if (!(await this.#isReady())) {
      const mayNeedNone = this.#options.ready === undefined && !this.proxies.observer.hasConnected;
      const hint = mayNeedNone ? ' (if it needs none, pass `ready`)' : '';
      const state = server === null ? `not connected to a server${hint}` : `connected to ${server}`;
      return { seen: `${state}, ${this.#tail}` };
    }
    const port = this.#options.ready === undefined ? await this.#wiring.closedPort() : null;
    if (port !== null) return { seen: `it does not listen on port ${port}, ${this.#tail}` };
    if (!this.#wasReady) {
      // The shell for a line passes on the exit code of one program.
      this.#hasChildren = current.survey() > (typeof this.#program === 'string' ? 2 : 1);
      this.#recordState('ready');
    }
    this.#wasReady = true;
    return MET;
  }

  /** Errors: workerExited. */
  #checkUp(): void {
    if (this.#current?.ended === null || (this.#state === 'up' && this.died === null)) return;
    this.#isReported = true;
    throw this.#notRunning('workerExited');
  }

  /** Errors: workerExited, if the service has ended by itself and no error has said so. */
  #checkAlive(): void {
    if (this.#state !== 'died' || this.#isReported) return;
    if (performance.now() - this.#lastExit.atMs >= LAST_LOOK_MS) this.#checkUp();
  }

  get #restarts(): string | null {
    if (this.#exits === 0) return null;
    const times = counted(this.#exits, 'time');
    return `${this.name} ended by itself and was restarted ${times}. It last ${this.#lastExit.text}`;
  }

  #notRunning(code: 'usage' | 'workerExited'): LockstepError {
    return new LockstepError(code, this.died ?? `${this.name} is not running`);
  }

  get #tail(): string {
    const tail = logTail(
      this.output.textFrom(this.#startOffset, TAIL_BYTES),
      this.#parts.traffic.redactor,
    );
    const { refusedLogin } = this.proxies.observer;
    if (refusedLogin === null) return tail;
    return refusedLogin === 'credentials'
      ? `a server refused its credentials (define its user in natsOptions.config), and ${tail}`
      : `it showed no client certificate whose chain leads to the ca_file of natsOptions.config, and ${tail}`;
  }

  #env(urls: readonly string[]): NodeJS.ProcessEnv {
    const { env = {} } = this.#options;
    const outer = Object.entries(process.env).filter(
      ([name]) => !/^(VITEST|NODE_TEST_)/.test(name),
    );
    const own = Object.fromEntries(
      Object.entries(typeof env === 'function' ? env(urls) : env).map(([name, value]) => [
        name,
        value === undefined ? value : this.#wiring.rewrite(String(value)),
      ]),
    );
    const given = Object.values(own).join(' ');
    const ports = urls.filter((url) => new RegExp(`\\b${new URL(url).port}\\b`).test(given));
    this.#knowsAllServers = ports.length !== 1;
    for (const value of Object.values({ ...process.env, ...own }))
      this.#parts.traffic.redactor.addUrlsIn(String(value));
    // Python buffers output to a file, so a line such as "ready" would not appear.
    return {
      PYTHONUNBUFFERED: '1',
      ...Object.fromEntries(outer),
      NATS_URL: urls.join(','),
      ...own,
    };
  }
}
