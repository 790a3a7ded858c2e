/** The ledger as tests read it: ranges are objects here, and typed arrays elsewhere in lockstep. */
import { IntervalSet } from '../../core/stream/intervals.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { FaultMark } from './fault-marks.js';
import type { LedgerReader, LedgerReport } from '../../run/types.js';

export interface TestLedger extends Omit<LedgerReader, 'report'> {
  report(): Promise<
    Omit<LedgerReport, 'delivered' | 'passedOver'> & {
      readonly delivered: readonly SeqRange[];
      readonly passedOver: readonly SeqRange[];
    }
  >;
  /** The faults injected so far; not given: none are known. */
  faults?(): readonly FaultMark[];
}

export function testLedger(
  ledger: LedgerReader,
  faults: () => readonly FaultMark[] = () => [],
): TestLedger {
  return {
    faults,
    records: (range) => ledger.records(range),
    report: async () => {
      const report = await ledger.report();
      const delivered = IntervalSet.of(report.delivered).ranges();
      return { ...report, delivered, passedOver: IntervalSet.of(report.passedOver).ranges() };
    },
  };
}
