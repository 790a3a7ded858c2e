/**
 * Real servers for tests of a user's own service. They start once per file, and each test has its
 * own account. A test that fails keeps the logs of its services and servers.
 */
import { readFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { toErrorData } from '../../base/errors.js';
import { version } from '../../io/version.js';
import { disposeAll } from '../../io/closing.js';
import { askOnce } from '../../nats/jetstream/retry.js';
import type { FaultLog, TimedEvent } from '../service/fault-log.js';
import { SharedServers, type NatsOptions } from '../service/shared-servers.js';
import type { Stage } from '../service/nats-fixture.js';
import type { FailedRun } from './artifacts.js';
import type { Evidence } from './evidence.js';
import type { Histories } from './histories.js';

/** The servers of a file, by the options they were started with. */
export class ServerPool implements AsyncDisposable {
  readonly #started = new Map<string, Promise<SharedServers>>();

  /** Errors: those of SharedServers.start. After a failed start the next test tries again. */
  get(options: NatsOptions): Promise<SharedServers> {
    return askOnce(this.#started, JSON.stringify(options), () => SharedServers.start(options));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const started = await Promise.allSettled(this.#started.values());
    const servers = started.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
    await disposeAll(servers);
  }
}

/** The size of the kept end of a log, in bytes. */
const LOG_MAX = 10 * 1_048_576;

/** The number of faults that an error lists. */
const FAULTS_MAX = 8;

function faultsText(faults: readonly string[]): string {
  const earlier = faults.length - FAULTS_MAX;
  const last = faults.slice(-FAULTS_MAX).join('; ');
  return `faults: ${earlier > 0 ? `${earlier} earlier; ` : ''}${last}`;
}

/** Keeps the logs of a failed test and returns additional lines for its error. */
export function keepLogs(stage: Stage, evidence: Evidence): string[] {
  const problems = stage.logs.flatMap(({ name, path, from }) => {
    try {
      evidence.keep(`log-${name}.txt`, readFileSync(path).subarray(from).subarray(-LOG_MAX));
      return [];
    } catch (error) {
      return [`logs: ${name}: ${toErrorData(error).message}`];
    }
  });
  const { faults, died } = stage;
  return [...(faults.length === 0 ? [] : [faultsText(faults)]), ...died, ...problems];
}

/**
 * The events of a failed test until this call: what happened to its servers and services, the
 * operations of its clients, and what was wrong. A wrong state is shown at the fault that its error
 * names, a wrong answer at the first fault that can explain it.
 */
export function courseOf(
  { name, seed, replay }: FailedRun & { readonly name: string },
  log: FaultLog,
  histories: Histories,
): (message: string) => readonly TimedEvent[] {
  const run = { kind: 'run', name, driver: 'nats', seed, version: version() } as const;
  const answers = histories.wrongAnswers().map(({ fromMs, toMs, text }) => {
    return violation(log.firstBetween(fromMs, toMs) ?? toMs, 'answer', text);
  });
  const happened = [...log.events(), ...histories.events(), ...answers];
  const endMs = Date.now() - log.zeroMs;
  return (message) => {
    const text = stripVTControlCharacters(message);
    const states = text.split('\n').flatMap((line) => {
      const atMs = log.timeOfFaultIn(line);
      return atMs === null ? [] : violation(atMs, 'state', line.trim());
    });
    return [
      { atMs: 0, body: run },
      ...[...happened, ...states].sort((one, other) => one.atMs - other.atMs),
      { atMs: endMs, body: { kind: 'failure', text, replay } },
    ];
  };
}

function violation(atMs: number, property: string, text: string): TimedEvent {
  return { atMs, body: { kind: 'violation', property, slot: null, seq: null, text } };
}
