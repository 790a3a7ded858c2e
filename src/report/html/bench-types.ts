/** The content of a benchmark's HTML report. Figures are text, written as in the terminal. */

export interface TextTable {
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** The latency of messages before, during and after one kind of fault. */
export interface FaultLatency {
  readonly title: string;
  /** The pause, the time to recover and the lost messages. */
  readonly cost: string;
  /** The start of the first bar, since the fault. */
  readonly fromMs: number;
  readonly stepMs: number;
  /** The slowest message that was published in each bar; null: none was. */
  readonly slowestMs: readonly (number | null)[];
  readonly percentiles: TextTable;
}

export interface BenchData {
  readonly name: string;
  readonly verdict: string;
  readonly bench: {
    /** The work and the machine. */
    readonly about: readonly string[];
    /** Runs that did not pass. */
    readonly problems: readonly string[];
    readonly faults: readonly FaultLatency[];
    readonly figures: TextTable;
    /** Sections that the terminal prints in the same form. */
    readonly texts: readonly { readonly title: string; readonly lines: readonly string[] }[];
  };
}
