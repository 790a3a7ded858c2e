/** The content of a page that leads to the reports of failed runs. */

export interface IndexCell {
  readonly text: string;
  /** The name of a report in the same folder. */
  readonly link?: string;
}

export interface IndexData {
  readonly name: string;
  /** As the command prints it. */
  readonly verdict: string;
  readonly index: {
    /** The verdict of a run that has the same colour. */
    readonly tone: string;
    readonly about: readonly string[];
    /** Runs that decided nothing, and settings that did not apply. */
    readonly notes: readonly string[];
    readonly head: readonly string[];
    readonly rows: readonly (readonly IndexCell[])[];
  };
}
