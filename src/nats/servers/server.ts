/**
 * One nats-server process on loopback, with free ports and its own folder, alone or in a cluster.
 * Its log is kept if it fails.
 */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { ConfigChanges } from '../../base/config-changes.js';
import { LockstepError, toErrorData } from '../../base/errors.js';
import type { Json } from '../../base/json.js';
import { textIn } from '../../io/directory.js';
import { reservePort } from '../../io/ports.js';
import { poll, refuseIfEnded } from '../../io/waits.js';
import { STORE_DIR, type Membership } from '../config/build.js';
import { sealFile, type SealedConfig } from '../config/seal.js';
import { ConfigFile } from './config-file.js';
import { keepFolder, makeFolder } from './folder.js';
import { Holds } from './holds.js';
import { OwnedProcess, type Shutdown } from './owned-process.js';

/** The options for starting a `NatsServer`. */
export interface ServerOptions {
  /** Path of nats-server. */
  readonly binary: string;
  /**
   * Lines of a configuration file: accounts, users, TLS. Each setting replaces the same one of
   * `configFile`. All of them apply, except the server's name, ports and folders.
   */
  readonly config?: string;
  /**
   * Path of a user's file. Only its settings that stay on this machine apply. If the server rejects
   * it, that is a usage error.
   */
  readonly configFile?: string | undefined;
  /** @internal In place of `configFile`: a file that was read once for many servers. */
  readonly sealed?: SealedConfig | undefined;
  /** @internal Tags by which streams are placed on it. */
  readonly tags?: readonly string[];
  /** Whether JetStream is enabled. Default true. */
  readonly jetStream?: boolean;
  /** Makes the server part of a cluster. By default it runs alone. */
  readonly membership?: Membership;
  /** Ends the start with the error `interrupted`. */
  readonly signal?: AbortSignal | undefined;
}

/** Ports that a server got at its first start. The client's and the monitor's stay the same. */
interface Ports {
  readonly client: number;
  readonly monitor: number;
  /** Port for routes; null: the server is alone, or not running. */
  readonly route: number | null;
}

const START_WITHIN_MS = 20_000;
/** It has a store to recover. */
const RESTART_WITHIN_MS = 60_000;
const STOP_WITHIN_MS = 60_000;
/** More than the server's default `lame_duck_duration` of two minutes. */
const LAME_DUCK_WITHIN_MS = 150_000;
const RELOAD = { withinMs: 10_000, everyMs: 5 };
const ANSWER_WITHIN_MS = 5_000;
const LOOK_EVERY_MS = 5;
const LOG_SHOWN = 400;
/** The first line of a crash, before its long stack trace, or a fatal error that the server logs. */
const CRASH = /^(panic|fatal error|SIG[A-Z]+): |^(\[\d+\] [\d/ :.]*)?\[FTL\] /m;

/** Another program may take a port between its reservation and the first start. */
const PORT_TRIES = 20;
const PORT_TAKEN = 'address already in use';

/** A nats-server process on the loopback interface, with its own temporary folder. */
export class NatsServer implements AsyncDisposable {
  /** Holds the store, the configuration and the log. */
  readonly dir: string;
  readonly name: string;
  readonly #options: ServerOptions;
  /** @internal The program of the next start. */
  binary: string;
  /** @internal How starts and orderly stops went wrong by the server's own fault. */
  readonly failures: { readonly kind: string; readonly text: string }[] = [];
  #ports: Ports | null = null;
  #process: OwnedProcess | null = null;
  /** Resolves when the last queued stop or restart is over; null: none is in progress. */
  #transition: Promise<void> | null = null;
  readonly #freezes = new Holds(() => this.#process?.thaw());
  /** The caller's lines. */
  #lines: string;
  #sealed: SealedConfig | undefined;
  #config: ConfigFile | null = null;
  /** The program that was seen to run with the user's settings. */
  #confirmed: string | null = null;
  /** @deprecated Always true: the caller's settings of JetStream are kept. */
  keepsLimits = true;
  readonly #reserved: Disposable[] = [];
  #portsTried = 0;
  #isKept = false;
  #isClosed = false;
  #onDeath: () => void = () => undefined;
  /** Resolves when the process ends although lockstep did not stop it. */
  readonly untilDied = new Promise<void>((resolve) => (this.#onDeath = resolve));

  private constructor(options: ServerOptions) {
    this.#options = options;
    this.name = options.membership?.name ?? 'n1';
    this.binary = options.binary;
    this.dir = makeFolder();
    this.#lines = options.config ?? '';
  }

  /**
   * Resolves once the server accepts connections.
   *
   * Errors: harness, with the end of its log; usage, if it rejects the user's file; interrupted.
   */
  static async start(options: ServerOptions): Promise<NatsServer> {
    const server = new NatsServer(options);
    try {
      await server.#start(options.signal);
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw error;
    }
    return server;
  }

  get url(): string {
    return `nats://127.0.0.1:${this.port}`;
  }

  get port(): number {
    return this.#started.client;
  }

  get monitorUrl(): string {
    return `http://127.0.0.1:${this.#started.monitor}`;
  }

  /** Changes with each start; null: the server is alone, or not running. */
  get routePort(): number | null {
    return this.#started.route;
  }

  /** The store of JetStream. */
  get storeDir(): string {
    return join(this.dir, STORE_DIR);
  }

  /** Id of the process; null: lockstep stopped it. */
  get pid(): number | null {
    return this.#process?.pid ?? null;
  }

  /** Whether the server is being stopped or restarted. */
  get isInTransition(): boolean {
    return this.#transition !== null;
  }

  get isFrozen(): boolean {
    return this.#process?.isFrozen === true;
  }

  /** Whether the server runs and is not frozen. */
  get isUp(): boolean {
    return this.#process?.ended === null && !this.#process.isFrozen;
  }

  /**
   * Why the process ended although lockstep did not stop it, with its last words; null: it did not.
   */
  get died(): string | null {
    const reason = this.#process?.ended ?? null;
    return reason === null ? null : `${reason}; ${this.logFile}: ${lastWordsIn(this.#log)}`;
  }

  /** Whether it crashed. Otherwise a signal from outside killed it, or asked it to exit. */
  get hasCrashed(): boolean {
    return this.#process?.hasExitCode === true && !this.#log.trimEnd().endsWith(IN_ORDER);
  }

  /** The end of the log, in one line. */
  get log(): string {
    return endOf(this.#log);
  }

  /** The configuration that lockstep wrote for it. */
  get configPath(): string {
    return this.#config!.path;
  }

  /** @internal That configuration without passwords, tokens and keys. */
  get shownConfig(): string {
    return this.#config!.shown;
  }

  /** The settings of `configFile` that do not apply; null: there is no such file. */
  get configChanges(): ConfigChanges | null {
    return this.#sealed?.changes ?? null;
  }

  get logFile(): string {
    return join(this.dir, 'server.log');
  }

  /** Keeps the folder when the server is stopped, and also if lockstep is killed. */
  keep(): void {
    this.#isKept = true;
    keepFolder(this.dir);
  }

  /** Crashes the server with SIGKILL. Written data survives. Resolves when the process has ended. */
  kill(): Promise<void> {
    return this.#enqueue(() => this.#end('SIGKILL'));
  }

  /** Like an operator's stop: the server saves its state. Resolves when the process has ended. */
  stop(): Promise<void> {
    return this.#enqueue(() => this.#endInOrder('SIGTERM', STOP_WITHIN_MS));
  }

  /** The server hands over its leaderships, warns and closes its clients, and then exits. */
  stopAsLameDuck(): Promise<void> {
    return this.#enqueue(() => this.#endInOrder('SIGUSR2', LAME_DUCK_WITHIN_MS));
  }

  /**
   * Kills the server, and starts it with the same ports, store and configuration. Errors: harness,
   * also if the server was closed.
   */
  restart(): Promise<void> {
    return this.#enqueue(async () => {
      await this.#end('SIGKILL');
      await this.#start();
    });
  }

  /**
   * Like a machine that hangs: connections stay open, and nothing is answered. Returns a function
   * that ends this freeze. If freezes overlap, the server continues when the last one ends. They
   * all end with the process.
   */
  freeze(): () => void {
    if (this.#process === null) return () => undefined;
    this.#process.freeze();
    return this.#freezes.acquire();
  }

  /** Ends all freezes. */
  thaw(): void {
    this.#freezes.releaseAll();
  }

  /**
   * Makes the server reload its configuration.
   *
   * @param config  new lines; omitted: the same lines again
   * Errors: timeout, if the server does not reload.
   */
  async reload(config?: string): Promise<void> {
    this.#lines = config ?? this.#lines;
    this.#configure(this.#started).write();
    const loadedAt = async (): Promise<string | undefined> =>
      (await this.monitor<{ readonly config_load_time?: string }>('varz')).config_load_time;
    const before = await loadedAt();
    this.#process?.signal('SIGHUP');
    if (await poll(RELOAD, async () => (await loadedAt()) !== before)) return;
    throw new LockstepError('timeout', `${this.name} did not reload; its log: ${this.log}`);
  }

  /**
   * Reads a page of its monitor, such as `jsz?streams=true`: its own view, whatever others report.
   *
   * @param signal  ends the wait
   * Errors: timeout, if the monitor does not answer.
   */
  monitor<T>(page: string, signal?: AbortSignal): Promise<T> {
    return this.#read(page, (answer) => answer.json() as Promise<T>, signal);
  }

  /** @internal What each of its goroutines is doing. Errors: timeout. */
  stacks(): Promise<string> {
    return this.#read('stacksz', (answer) => answer.text());
  }

  async #read<T>(
    page: string,
    bodyOf: (answer: Response) => Promise<T>,
    signal?: AbortSignal,
  ): Promise<T> {
    try {
      const late = AbortSignal.timeout(ANSWER_WITHIN_MS);
      const answer = await fetch(`${this.monitorUrl}/${page}`, {
        signal: signal === undefined ? late : AbortSignal.any([late, signal]),
      });
      return await bodyOf(answer);
    } catch (error) {
      // The message of `fetch` is the same for every failure.
      const why = toErrorData((error as Error).cause ?? error).message;
      const text = `${this.name}: its monitor does not answer /${page}: ${why}`;
      throw new LockstepError('timeout', text);
    }
  }

  /** Closes the server permanently: a later restart fails. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#enqueue(() => this.#end('SIGTERM'));
    for (const port of this.#reserved.splice(0)) port[Symbol.dispose]();
    if (this.#isKept) this.#config?.hideSecrets();
    else rmSync(this.dir, { recursive: true, force: true });
  }

  get #startWithinMs(): number {
    return this.#ports === null ? START_WITHIN_MS : RESTART_WITHIN_MS;
  }

  get #log(): string {
    return textIn(this.logFile).trimEnd() || 'it logged nothing';
  }

  get #started(): Ports {
    if (this.#ports !== null) return this.#ports;
    throw new LockstepError('harness', 'the server was not started');
  }

  /** Stops and restarts run one after the other, so that two processes never share the store. */
  async #enqueue(change: () => Promise<unknown>): Promise<void> {
    const changed = this.#transition?.then(change) ?? change();
    const finish = (): void => {
      if (this.#transition === transition) this.#transition = null;
    };
    const transition = changed.then(finish, finish);
    this.#transition = transition;
    await changed;
  }

  async #start(signal?: AbortSignal): Promise<void> {
    if (this.#isClosed) throw new LockstepError('harness', `${this.name} was closed`);
    const { binary, dir } = this;
    const config = this.#configure(this.#ports ?? (await this.#reservePorts()));
    if (this.#ports === null) {
      config.copyAccounts();
      await config.refuseMisspelt(binary);
    }
    config.write();
    for (const file of portsFilesIn(dir)) rmSync(file);
    const logged = textIn(this.logFile).length;
    const server = new OwnedProcess(binary, ['-c', config.path], this.logFile);
    this.#process = server;
    for (let waitedMs = 0; waitedMs < this.#startWithinMs; waitedMs += LOOK_EVERY_MS) {
      // The server writes its ports to a file once it accepts connections.
      const [file] = portsFilesIn(dir);
      const chosen = file === undefined ? null : portsIn(file);
      if (chosen !== null) {
        this.#ports = chosen;
        void server.gone.then(() => this.#noteDeath(server));
        if (this.#sealed === undefined || this.#confirmed === binary) return;
        const varz = await this.monitor<Json>('varz');
        config.confirm({ varz, log: textIn(this.logFile).slice(logged) });
        this.#confirmed = binary;
        return;
      }
      if (server.ended !== null || signal?.aborted === true) break;
      await setTimeout(LOOK_EVERY_MS);
    }
    await this.#giveUp(server, signal);
  }

  async #reservePorts(): Promise<Ports> {
    const next = async (): Promise<number> => {
      const reserved = await reservePort();
      this.#reserved.push(reserved);
      return reserved.port;
    };
    return { client: await next(), monitor: await next(), route: null };
  }

  /** Errors: the reason why the server did not start. */
  async #giveUp(server: OwnedProcess, signal: AbortSignal | undefined): Promise<void> {
    const { ended } = server;
    await this.#end('SIGKILL');
    const log = this.#log;
    const isPortTaken = endOf(log).includes(PORT_TAKEN);
    if (isPortTaken && this.#ports === null && ++this.#portsTried < PORT_TRIES) {
      rmSync(this.logFile);
      return this.#start(signal);
    }
    // A file that the server accepted at its first start is not to blame for a later one.
    const refusal = server.refused && this.#ports === null ? this.#config!.refusalIn(log) : null;
    if (signal?.aborted !== true && refusal === null) this.keep();
    refuseIfEnded(signal);
    if (server.refused && !isPortTaken) this.#noteFailure('does not start', log);
    if (refusal !== null) throw refusal;
    const reason = ended ?? `takes no connections after ${this.#startWithinMs} ms`;
    if (ended === null && this.#ports !== null)
      this.#noteFailure(`does not start within ${RESTART_WITHIN_MS / 1_000} s`);
    throw new LockstepError('harness', `nats-server ${reason}; ${this.logFile}: ${endOf(log)}`);
  }

  #noteDeath(server: OwnedProcess): void {
    if (server !== this.#process) return;
    // Its log says why it ended.
    this.keep();
    this.#config?.hideSecrets();
    this.#onDeath();
  }

  /** Everything is in the file, because flags do not survive a reload on every version. */
  #configure(ports: Ports): ConfigFile {
    const { jetStream = true, membership, tags = [], configFile, sealed } = this.#options;
    const { name, dir } = this;
    this.#sealed =
      configFile === undefined
        ? sealed
        : sealFile(configFile, { option: 'configFile', accounts: 'file' });
    // The file may have been edited.
    if (configFile !== undefined) this.#confirmed = null;
    const plan = { name, dir, ports, jetStream, membership, tags, lines: this.#lines };
    this.#config = new ConfigFile(plan, this.#sealed);
    return this.#config;
  }

  async #endInOrder(signal: NodeJS.Signals, withinMs: number): Promise<void> {
    const logged = textIn(this.logFile).length;
    const wasRunning = this.#process?.ended === null;
    const shutdown = await this.#end(signal, withinMs);
    const log = textIn(this.logFile).slice(logged).trimEnd();
    if (shutdown === 'killed') this.#noteFailure(`does not stop within ${withinMs / 1_000} s`);
    // Before 2.11 a server exits with 1 after SIGTERM, and any may exit with 0 too soon, so its log decides.
    else if ((wasRunning || shutdown === 'failed') && (CRASH.test(log) || !log.includes(IN_ORDER)))
      this.#noteFailure('crashed while it stopped', log);
  }

  #noteFailure(kind: string, log?: string): void {
    this.failures.push({ kind, text: log === undefined ? kind : `${kind}: ${lastWordsIn(log)}` });
  }

  /** Undefined: it was not running. */
  async #end(signal: NodeJS.Signals, withinMs?: number): Promise<Shutdown | undefined> {
    const server = this.#process;
    this.#process = null;
    if (this.#ports !== null) this.#ports = { ...this.#ports, route: null };
    this.#freezes.releaseAll();
    return await server?.end(signal, withinMs);
  }
}

/** The file is named after the program and its process id. Upstream: server.go, logPorts. */
function portsFilesIn(dir: string): string[] {
  return readdirSync(dir)
    .filter((name) => name.endsWith('.ports'))
    .map((name) => join(dir, name));
}

function portsIn(file: string): Ports | null {
  type Listed = Readonly<Record<'nats' | 'monitoring' | 'cluster', readonly string[] | undefined>>;
  try {
    const { nats, monitoring, cluster } = JSON.parse(readFileSync(file, 'utf8')) as Listed;
    const route = cluster?.[0];
    return {
      client: portOf(nats![0]!),
      monitor: portOf(monitoring![0]!),
      route: route === undefined ? null : portOf(route),
    };
  } catch {
    // The file is missing or incomplete.
    return null;
  }
}

function portOf(url: string): number {
  return Number(new URL(url).port);
}

/** The last line that a server logs if it was asked to exit. */
const IN_ORDER = 'Server Exiting..';

/** The line that reports a crash, or else the last line. */
function lastWordsIn(log: string): string {
  const lines = log.split('\n');
  return lines.findLast((line) => CRASH.test(line)) ?? lines.at(-1)!;
}

/** The end of a text, in one line. */
function endOf(text: string): string {
  return text.slice(-LOG_SHOWN).replaceAll(/\s*\n/g, ' | ');
}
