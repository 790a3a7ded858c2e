/** The faults that struck a test's cluster, and how far its members were at that moment. */
import { duration } from '../../base/duration-text.js';
import type { ClusterEvent } from '../../run/driver.js';
import type { RunRecord } from '../../run/record.js';
import type { FaultMark } from '../received/fault-marks.js';
import type { MemberStates } from './members.js';

export class StruckFaults {
  readonly #record: RunRecord;
  readonly #members: MemberStates;
  readonly #struck: { readonly id: string; readonly seq: number }[] = [];

  constructor(record: RunRecord, members: MemberStates) {
    this.#record = record;
    this.#members = members;
  }

  add(event: ClusterEvent): void {
    if (event.kind !== 'fault' || event.state !== 'installed') return;
    this.#struck.push({ id: event.id, seq: this.#members.highest });
  }

  marks(): FaultMark[] {
    return this.#struck.map(({ id, seq }) => {
      const { kind, target, atMs } = this.#record.fault(id);
      return { text: `the ${kind} of ${target} at ${duration(atMs ?? 0)}`, seq };
    });
  }
}
