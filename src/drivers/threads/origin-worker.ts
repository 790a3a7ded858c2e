/** The origin's thread: wires ports to an origin source, made or live, and keeps its ledger. */
import { threadId } from 'node:worker_threads';
import { invariant, LockstepError, type Reply } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { REPLICAS_MAX } from '../../base/limits.js';
import { positionOf, slotOf, type Member } from '../../base/member.js';
import { createPrng } from '../../base/prng.js';
import type { OriginFrame } from '../../core/mirror/types.js';
import { OriginContent } from '../origin/content.js';
import { OriginService, type Held } from '../origin/service.js';
import type { OriginSource, OriginTools } from '../origin/source.js';
import { applyOriginFault } from '../origin/apply-fault.js';
import type { Arm } from '../../run/faults/state-triggers.js';
import { withSecrets } from '../../nats/connect/options.js';
import type { FaultPlan, MadeOriginPlan, OriginAction, OriginPlan } from '../../scenario/types.js';
import type { SeqRange } from '../../core/stream/types.js';
import { Ledger } from '../../run/check/ledger.js';
import type { LedgerReport, OriginRecord } from '../../run/types.js';
import { monotonicMs } from './clock.js';
import { SharedConditions } from './conditions.js';
import { Edge } from './link-faults.js';
import { Link } from './links.js';
import type { PeerPort } from './mesh.js';
import type {
  LiveSource,
  OpenLive,
  OriginControl,
  OriginFacts,
  OriginReport,
  OriginRun,
  OriginStart,
} from './protocol.js';
import { unpackPlan } from './posted-plan.js';
import { EventLoopLag } from './event-loop-lag.js';
import { answer, answerLater } from './reply.js';
import { SegmentTable } from './segments.js';

export class OriginWorker implements OriginControl {
  readonly #hasher: Hasher;
  readonly #openLive: OpenLive;
  #running: RunningOrigin | null = null;

  /** @param openLive  opens a live origin; passed in, and called for live plans only */
  constructor(hasher: Hasher, openLive: OpenLive) {
    this.#hasher = hasher;
    this.#openLive = openLive;
  }

  start(start: OriginStart): Promise<Reply<OriginFacts>> {
    return answerLater(async () => {
      const plan = unpackPlan(start.plan);
      const { secrets } = start;
      const running = new RunningOrigin({ ...start, plan }, this.#hasher);
      const tools = running.tools();
      if (plan.kind === 'nats') {
        const connection = withSecrets(plan.connection, secrets);
        running.use(await this.#openLive({ ...plan, connection }, tools));
      } else {
        const content = new OriginContent(made(plan), tools);
        const onResume = start.resumes ? running.onResume : undefined;
        running.use(new OriginService(content, { ...tools, rate: plan.rate, onResume }));
      }
      this.#running = running;
      return running.facts();
    });
  }

  serve(): Reply<null> {
    return answer(() => this.#origin.serve());
  }

  holdBack(share: number): Reply<number | null> {
    return answer(() => this.#origin.holdBack(share));
  }

  connect(link: PeerPort): Reply<null> {
    return answer(() => this.#origin.connect(link));
  }

  arm({ at, fault }: Arm): Reply<null> {
    return answer(() => this.#origin.arm(at, fault));
  }

  inject(action: OriginAction): Reply<boolean> {
    return answer(() => this.#origin.inject(action));
  }

  report(): Reply<LedgerReport> {
    return answer(() => this.#origin.report());
  }

  records(range: SeqRange): Reply<readonly OriginRecord[]> {
    return answer(() => this.#origin.source.records(range));
  }

  halt(): Promise<Reply<null>> {
    return answerLater(() => this.#origin.halt());
  }

  get #origin(): RunningOrigin {
    if (this.#running !== null) return this.#running;
    throw new LockstepError('harness', 'the origin was not started');
  }
}

/** The main thread has checked the plan. Its parser is not imported: that delays every start. */
function made(plan: OriginPlan): MadeOriginPlan {
  invariant(plan.kind !== 'module' && plan.kind !== 'nats', 'lockstep makes this origin');
  return plan;
}

class RunningOrigin {
  #source: OriginSource | LiveSource | null = null;
  readonly #start: OriginRun;
  /** By position in the plan. Faults added later follow. */
  readonly #faults: FaultPlan[];
  readonly #ledger = new Ledger();
  readonly #hasher: Hasher;
  readonly #links = new Map<Member, Link>();
  readonly #edges = new Map<Member, Edge>();
  readonly #edgeTo: (member: Member) => Edge;
  readonly #table = new SegmentTable();
  readonly #lag = new EventLoopLag((late) => {
    this.#post({ kind: 'late', ...late });
  });
  /** The last sequence that replicas have to mirror. */
  #last = Number.POSITIVE_INFINITY;
  #segments = 0;
  #bytes = 0;
  #serving = false;
  #timer: NodeJS.Timeout | null = null;
  #soon: NodeJS.Immediate | null = null;
  #saidFirst = false;
  #saidHandedOut = false;

  constructor(start: OriginRun, hasher: Hasher) {
    this.#start = start;
    this.#faults = [...start.faults];
    this.#hasher = hasher;
    const conditions = new SharedConditions(REPLICAS_MAX, start.conditions);
    const prng = createPrng(start.seed).fork('edges of the origin');
    this.#edgeTo = (member) =>
      new Edge(
        conditions,
        { from: REPLICAS_MAX, to: positionOf(slotOf(member)) },
        prng.fork(member),
      );
    for (const link of start.links) this.connect(link);
  }

  connect({ member, port }: PeerPort): null {
    this.#links.get(member)?.close();
    if (!this.#edges.has(member)) this.#edges.set(member, this.#edgeTo(member));
    const link = new Link(port, this.#table, () => {
      this.#turn();
    });
    this.#links.set(member, link);
    return null;
  }

  get source(): OriginSource | LiveSource {
    if (this.#source !== null) return this.#source;
    throw new LockstepError('harness', 'the origin has no source');
  }

  use(source: OriginSource | LiveSource): void {
    this.#source = source;
    this.#last = source.last;
  }

  readonly onResume = (held: Held): void => {
    const text = `resumed: the replicas hold everything up to sequence ${held.last}`;
    this.#post({ kind: 'note', atMs: monotonicMs(), text, held });
  };

  tools(): OriginTools {
    return {
      hasher: this.#hasher,
      ledger: this.#ledger,
      allocate: (size) => this.#allocate(size),
      timeScale: this.#start.timeScale,
      seed: this.#start.seed,
      wake: () => {
        this.#turnSoon();
      },
      note: (text) => {
        this.#post({ kind: 'note', atMs: monotonicMs(), text });
      },
    };
  }

  facts(): OriginFacts {
    const { last, messages } = this.source;
    return { threadId, last, messages, bytes: this.#bytes };
  }

  serve(): null {
    this.#serving = true;
    this.#lag.start();
    this.#turn();
    return null;
  }

  /** A resumed mirror may be beyond any limit already, and would never get a first delivery. */
  holdBack(share: number): number | null {
    this.#turnSoon();
    return this.#start.resumes ? null : (this.source.holdBack?.(share) ?? null);
  }

  report(): LedgerReport {
    return { ...this.source.report(), ...this.#ledger.ranges() };
  }

  arm(at: number, fault: FaultPlan): null {
    this.#faults[at] = fault;
    return null;
  }

  /** Returns false if the fault has nothing to act on at this moment. */
  inject(action: OriginAction): boolean {
    const { plan: origin } = this.#start;
    const now = monotonicMs();
    const isApplied = applyOriginFault(this.source, action, now, (replan, life) => {
      const plan = replan(made(origin));
      return new OriginContent(plan, { life, ...this.tools() });
    });
    // New content takes time to build, and that does not count as late.
    this.#lag.excuse(now);
    if (isApplied) this.#turnSoon();
    return isApplied;
  }

  async halt(): Promise<null> {
    this.#serving = false;
    this.#lag.stop();
    for (const edge of this.#edges.values()) edge.close();
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#soon !== null) clearImmediate(this.#soon);
    for (const link of this.#links.values()) link.close();
    if ('close' in this.source) await this.source.close();
    this.#start.reports.close();
    return null;
  }

  #allocate(size: number): Uint8Array {
    const memory = new SharedArrayBuffer(size);
    this.#table.add(this.#segments++, memory);
    this.#bytes += size;
    return new Uint8Array(memory);
  }

  /** A source may wake many times in a row. One turn handles all of them. */
  #turnSoon(): void {
    this.#soon ??= setImmediate(() => {
      this.#soon = null;
      this.#turn();
    });
  }

  #turn(): void {
    if (!this.#serving) return;
    const { source } = this;
    const now = monotonicMs();
    for (const [member, link] of this.#links) this.#take(member, link, now);
    for (const { to, frame } of source.pump(now)) this.#send(to, frame);
    this.#tell(now);
    if (this.#timer !== null) clearTimeout(this.#timer);
    const due = source.nextDueMs(now);
    this.#timer =
      due === null
        ? null
        : setTimeout(
            () => {
              this.#turn();
            },
            Math.max(1, due - now),
          );
  }

  #send(to: Member, frame: OriginFrame): void {
    const link = this.#links.get(to)!;
    const edge = this.#edges.get(to)!;
    if (edge.isCalm) link.sendFrame(frame);
    else edge.pass(() => link.sendFrame(frame));
  }

  #take(member: Member, link: Link, now: number): void {
    for (let received = link.take(); received !== undefined; received = link.take()) {
      if (received.kind === 'command') this.source.command(member, received.command, now);
      else if (received.kind === 'inject') this.#injectArmed(received.at);
    }
  }

  /** Applies a fault whose state a member reached. */
  #injectArmed(at: number): void {
    const isApplied = this.inject(this.#faults[at]!.action as OriginAction);
    this.#post({ kind: 'fault', at, state: isApplied ? 'installed' : 'due', atMs: monotonicMs() });
  }

  #tell(now: number): void {
    const { firstDeliveryMs, handedOut } = this.source;
    if (!this.#saidFirst && firstDeliveryMs !== null) {
      this.#saidFirst = true;
      this.#post({ kind: 'firstDelivery', atMs: firstDeliveryMs });
    }
    if (!this.#saidHandedOut && handedOut >= this.#last) {
      this.#saidHandedOut = true;
      this.#post({ kind: 'handedOut', atMs: now });
    }
  }

  #post(report: OriginReport): void {
    this.#start.reports.postMessage(report);
  }
}
