/** What happened in a failed test, on one clock: faults, messages, log lines and leaders. */
import { stripVTControlCharacters } from 'node:util';
import { toErrorData } from '../../base/errors.js';
import type { ServerSummary } from '../../base/server-summary.js';
import { duration, printable } from '../../base/text.js';
import { version } from '../../io/version.js';
import { actionText } from '../../report/html/trace.js';
import type { TimedEvent } from '../../run/events.js';
import { leadersIn } from '../../testbed/leader-log.js';
import { timestamp } from './clock.js';
import type { FaultLog, StreamSuspect } from './fault-log.js';
import type { Log, NatsFixture } from './nats-fixture.js';
import type { Exchange } from './outside/exchanges.js';
import type { Step, TimedStep } from './proxy/traffic.js';
import { KEPT_BYTES, readEnd } from './service-log.js';

export interface LogFile {
  readonly file: string;
  readonly text: string;
}

export interface Observations {
  readonly steps?: readonly TimedStep[];
  readonly exchanges?: readonly Exchange[];
  /** The step at which an armed fault was injected. */
  readonly trigger?: Step | null;
  /** Log lines and changes of leaders. */
  readonly context?: readonly TimedEvent[];
  /** Lines that follow the story. */
  readonly remarks?: readonly string[];
  readonly logs?: readonly LogFile[];
  readonly server?: ServerSummary;
  /** Removes credentials from the error of the test. */
  readonly redact?: (text: string) => string;
}

/** The calls of recorded histories, in milliseconds since the test began. */
export interface Calls {
  events(): TimedEvent[];
  wrongAnswers(): readonly { fromMs: number; toMs: number; text: string }[];
}

interface TestRun {
  readonly name: string;
  readonly seed: number;
  readonly replay: string;
}

type FrameEvent = Extract<TimedEvent['body'], { kind: 'frame' }>;

const SUMMARY_MAX = 8;

/** Call it before the fixture closes, which removes the logs. */
export function captureTimeline(nats: NatsFixture): Timeline {
  const { faults, traffic } = nats.parts;
  const logs = nats.logs.map((log) => ({ name: log.name, text: readLog(log) }));
  const lines = nats.services.flatMap(({ name: slot, output }) =>
    output.lines().map(({ atMs, text }): TimedEvent => {
      return {
        atMs,
        body: { kind: 'log', slot, text: traffic.redactor.redact(stripVTControlCharacters(text)) },
      };
    }),
  );
  const leaders = logs
    .filter(({ name }) => nats.servers.includes(name))
    .flatMap(({ name, text }) => leadersIn(name, text, nats.account));
  const remarks = nats.services.flatMap(({ name, proxies }) =>
    proxies.observer.process.lastPulls.slice(0, SUMMARY_MAX).map(({ consumer, status, atMs }) => {
      const got = `at ${duration(atMs - faults.zeroMs)} ${name} got the status ${status}`;
      return `${got} for a pull request to ${consumer}, and it sent none after that`;
    }),
  );
  return new Timeline(faults, {
    remarks,
    steps: [...traffic.steps],
    exchanges: [...traffic.exchanges.all],
    server: nats.server,
    redact: traffic.redactor.redact,
    trigger: nats.armed?.step ?? null,
    context: [...lines, ...leaders]
      .map(({ atMs, body }) => ({ atMs: atMs - faults.zeroMs, body }))
      .filter(({ atMs }) => atMs >= 0 && atMs <= timestamp() - faults.zeroMs),
    logs: logs.map(({ name, text }) => ({
      file: `log-${name}.txt`,
      text: traffic.redactor.redact(text),
    })),
  });
}

function readLog({ path, from }: Log): string {
  try {
    return readEnd(path, from, KEPT_BYTES).bytes.toString();
  } catch (error) {
    return `This log cannot be read: ${toErrorData(error).message}\n`;
  }
}

export class Timeline {
  readonly logs: readonly LogFile[];
  readonly #server: ServerSummary | undefined;
  /** Removes credentials from the error of the test. */
  readonly redact: (text: string) => string;
  readonly #faults: FaultLog;
  readonly #suspects: readonly StreamSuspect[];
  readonly #steps: readonly TimedStep[];
  readonly #exchanges: readonly Exchange[];
  readonly #trigger: Step | null;
  readonly #events: readonly TimedEvent[];
  readonly #moments: ReturnType<FaultLog['moments']>;
  readonly #remarks: readonly string[];
  readonly #endMs: number;

  constructor(faults: FaultLog, observed: Observations = {}) {
    const { steps = [], trigger = null, context = [], logs = [] } = observed;
    this.logs = logs;
    this.redact = observed.redact ?? ((text) => text);
    this.#server = observed.server;
    this.#faults = faults;
    this.#suspects = faults.suspects;
    this.#steps = steps;
    this.#exchanges = observed.exchanges ?? [];
    this.#trigger = trigger;
    this.#remarks = observed.remarks ?? [];
    this.#events = [...faults.events(), ...context];
    this.#moments = faults.moments();
    this.#endMs = timestamp() - faults.zeroMs;
  }

  summary(): string[] {
    return [...this.#story(), ...this.#remarks].map(printable);
  }

  /** What happened to the message in question, with the faults in between. Empty if there is none. */
  #story(): string[] {
    const [label] = this.#labels();
    const lost = this.#exchanges.filter((each) => each.lost !== null);
    if (label === undefined && lost.length === 0) return [];
    const exchanges = lost
      .flatMap((each) => this.#framesOf(each, false))
      .map(({ atMs, body }) => {
        return { atMs, text: `${body.slot} ${actionText(body.frame, body)}` };
      });
    const steps = this.#steps
      .filter((step) => step.label === label)
      .map((step, at, own) => {
        const { kind, attempt = null, isEarly = false } = step;
        const isLost = step.isLost && own[at + 1]?.kind !== 'refusal';
        const action = actionText(kind, { attempt, isLost, isEarly });
        return { atMs: step.atMs - this.#faults.zeroMs, text: `${step.service} ${action}` };
      });
    const rows = inOrder([...steps, ...exchanges, ...this.#moments]).slice(0, SUMMARY_MAX);
    const lines = rows.map(
      ({ atMs, text }) => `  at ${duration(atMs, atMs < 1_000 ? 0 : 3)}: ${text}`,
    );
    // Unless a check has named the message, another one may have come to harm.
    const isNamed = this.#suspects.length > 0 || label !== this.#trigger?.label;
    const head =
      label === undefined
        ? 'the fault struck outside a known message'
        : `${isNamed ? 'what happened to' : 'the fault struck at'} ${label}`;
    return [`${head}:`, ...lines];
  }

  /**
   * The events of the report. A wrong state is shown at the fault that its check names, and a wrong
   * response at the first fault that can explain it.
   */
  events({ name, seed, replay }: TestRun, error: string, calls?: Calls): TimedEvent[] {
    const server = this.#server;
    const faults = this.#faults;
    const text = this.redact(stripVTControlCharacters(error));
    const answers = (calls?.wrongAnswers() ?? []).map((wrong) => {
      const atMs = faults.firstBetween(wrong.fromMs, wrong.toMs) ?? wrong.toMs;
      return violation(atMs, 'answer', wrong.text);
    });
    const states = this.#suspects.flatMap(({ text: line, fault }) =>
      fault?.atMs === undefined ? [] : violation(fault.atMs, 'state', line),
    );
    const suspects = this.#labels();
    const frames = this.#steps.map((step): TimedEvent => {
      const { service: slot, kind: frame, label: message, attempt = null, isLost } = step;
      const about = { frame, message, attempt, isLost, isSuspect: suspects.has(message) };
      const early = step.isEarly === true && { isEarly: true };
      return { atMs: step.atMs - faults.zeroMs, body: { kind: 'frame', slot, ...about, ...early } };
    });
    const exchanges = this.#exchanges.flatMap((each) =>
      this.#framesOf(each, each.lost !== null || suspects.has(each.label ?? '')),
    );
    return [
      {
        atMs: 0,
        body: {
          kind: 'run',
          name,
          driver: 'nats',
          seed,
          version: version(),
          ...(server && { server }),
        },
      },
      ...inOrder([this.#events, frames, exchanges, calls?.events() ?? [], answers, states].flat()),
      { atMs: this.#endMs, body: { kind: 'failure', text, replay } },
    ];
  }

  /** Its request, and its response if that was lost. */
  #framesOf(exchange: Exchange, isSuspect: boolean): { atMs: number; body: FrameEvent }[] {
    const { service: slot, dependency, label, nth, lost } = exchange;
    const about = {
      slot,
      message: label ?? '',
      attempt: null,
      isSuspect,
      dependency,
      exchange: nth,
    };
    const frame = (
      name: string,
      atMs: number,
      isLost: boolean,
    ): { atMs: number; body: FrameEvent } => ({
      atMs: atMs - this.#faults.zeroMs,
      body: { kind: 'frame', frame: name, isLost, ...about },
    });
    const request = frame('exchange', exchange.atMs, lost?.part === 'request');
    return lost?.part === 'response'
      ? [request, frame('exchangeResponse', lost.atMs, true)]
      : [request];
  }

  /** The labels of the messages that checks have named, and then of the one that met the fault. */
  #labels(): Set<string> {
    const deliveries = this.#suspects
      .slice(0, SUMMARY_MAX)
      .flatMap(({ stream, range }) =>
        this.#steps.filter(
          (step) => step.kind === 'delivery' && step.stream === stream && step.seq === range.first,
        ),
      );
    return new Set([...deliveries, this.#trigger].flatMap((step) => step?.label ?? []));
  }
}

function inOrder<T extends { readonly atMs: number }>(events: T[]): T[] {
  return events.sort((one, other) => one.atMs - other.atMs);
}

function violation(atMs: number, property: string, text: string): TimedEvent {
  return { atMs, body: { kind: 'violation', property, slot: null, seq: null, text } };
}
