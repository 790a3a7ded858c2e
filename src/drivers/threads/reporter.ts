/**
 * Reports from a replica's thread to the main thread. Rare events are sent as they are. Frequent
 * ones (commit, apply, accepted messages) are sent only as marks of progress. The view is sent when
 * it changes and every 50 ms.
 */
import type { MessagePort } from 'node:worker_threads';

import { viewOf } from '../../core/election/conductor.js';
import type { JournalPosition } from '../../core/journal/types.js';
import type { ReplicaHost } from '../../core/replica/host.js';
import type { Replica } from '../../core/replica/replica.js';
import type { ReplicaEvent } from '../../core/replica/types.js';
import { monotonicMs } from './clock.js';
import type { FaultUpdate, ProgressMark, ReplicaReport, TimedEvent } from './protocol.js';

const VIEW_EVERY_MS = 50;
const WATCH_MS = 30;
/** After a longer pause, progress is marked on both sides of it, so that no stall is rounded. */
const MARK_AFTER_MS = 2;

export class Reporter {
  readonly #port: MessagePort;

  #events: TimedEvent[] = [];
  #marks: ProgressMark[] = [];
  #progress: ProgressMark | null = null;
  #markedAt = 0;
  #viewedAt = 0;
  #viewKey = '';
  #pendingMark = false;
  /** The batch being timed, proposed but not applied yet. One batch is timed at a time. */
  #timed: { readonly atMs: number; readonly last: number } | null = null;
  #watchUntil = 0;
  #journal: JournalPosition | null = null;

  constructor(port: MessagePort) {
    this.#port = port;
  }

  event(event: ReplicaEvent): void {
    switch (event.kind) {
      case 'commit':
        return;
      case 'apply':
        this.#pendingMark ||= event.stored + event.skipped > 0;
        if (event.mismatched > 0) this.#events.push({ atMs: monotonicMs(), event });
        return;
      case 'propose':
        if (event.refused !== null || event.what !== 'messages') break;
        this.#timed ??= { atMs: monotonicMs(), last: event.last };
        return;
      case 'role':
        this.#timed = null;
        break;
      default:
    }
    this.#events.push({ atMs: monotonicMs(), event });
  }

  /** Reports the position of the journal if it has changed. */
  journal(position: JournalPosition | null): void {
    if (position === null) return;
    const before = this.#journal;
    if (position.written === before?.written && position.synced === before.synced) return;
    this.#journal = position;
    this.#post({ kind: 'journal', position });
  }

  diskFailed(cause: string): void {
    this.#post({ kind: 'diskFailed', cause });
  }

  fault(at: number, update: FaultUpdate): void {
    this.#post({ kind: 'fault', at, ...update, atMs: monotonicMs() });
  }

  /**
   * For a short time, reports the view after every turn: `hears` shows which peers answered a
   * probe.
   */
  watch(): void {
    this.#watchUntil = monotonicMs() + WATCH_MS;
  }

  turnEnded(host: ReplicaHost): void {
    // A restarted member may hold everything already, and apply nothing.
    this.#pendingMark ||= this.#progress === null && host.replica.store.lastSeq > 0;
    if (this.#pendingMark) this.#mark(host.replica);
    const now = monotonicMs();
    const key = viewKey(host.replica);
    const every = now < this.#watchUntil ? 0 : VIEW_EVERY_MS;
    const viewDue = key !== this.#viewKey || now - this.#viewedAt >= every;
    if (this.#events.length === 0 && this.#marks.length === 0 && !viewDue) return;
    if (viewDue) {
      this.#viewKey = key;
      this.#viewedAt = now;
      if (this.#progress !== null) this.#marks.push(this.#progress);
    }
    this.#send(host, viewDue);
  }

  /** Reports everything known now, before the thread pauses or ends. */
  flush(host: ReplicaHost): void {
    if (this.#pendingMark) this.#mark(host.replica);
    if (this.#progress !== null) this.#marks.push(this.#progress);
    this.#send(host, true);
  }

  violation(property: string, text: string): void {
    this.#post({ kind: 'violation', property, text });
  }

  close(): void {
    this.#port.close();
  }

  #mark(replica: Replica): void {
    this.#pendingMark = false;
    const atMs = monotonicMs();
    const last = replica.store.lastSeq;
    const mark = { atMs, last, messages: replica.stored, ...this.#commitOf(last, atMs) };
    const before = this.#progress;
    this.#progress = mark;
    if (before !== null && atMs - before.atMs > MARK_AFTER_MS) this.#marks.push(before, mark);
    else if (before === null || atMs - this.#markedAt > MARK_AFTER_MS) this.#marks.push(mark);
    else return;
    this.#markedAt = atMs;
  }

  /** The time from the timed batch's proposal until this leader applied it. */
  #commitOf(last: number, atMs: number): Pick<ProgressMark, 'commitMs'> {
    const timed = this.#timed;
    if (timed === null || last < timed.last) return {};
    this.#timed = null;
    return { commitMs: atMs - timed.atMs };
  }

  #send(host: ReplicaHost, withView: boolean): void {
    const report: ReplicaReport = {
      kind: 'turn',
      view: withView ? viewOf(host.replica.log) : null,
      serving: host.replica.serving,
      events: this.#events,
      marks: this.#marks,
      lateMs: host.takeLateness(),
    };
    this.#events = [];
    this.#marks = [];
    this.#post(report);
  }

  #post(report: ReplicaReport): void {
    this.#port.postMessage(report);
  }
}

function viewKey(replica: Replica): string {
  const { role, term, leader } = replica.log;
  return `${role} ${term} ${leader ?? ''} ${replica.serving}`;
}
