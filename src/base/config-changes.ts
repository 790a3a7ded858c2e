/** The settings of a user's server configuration that did not apply in a test. */

/** Settings are named by their path, such as `jetstream.store_dir`. */
export interface ConfigChanges {
  /** The file, as the user named it. */
  readonly file: string;
  /** Each server got a value of lockstep's. */
  readonly replaced: readonly string[];
  /** They would have reached outside the test, or kept lockstep from watching it. */
  readonly leftOut: readonly string[];
  /** Also left out: the server knows them, and lockstep does not. */
  readonly unknown: readonly string[];
}

/** A line that names the file, and one for each kind of change. */
export function changeLines(changes: ConfigChanges | null): string[] {
  if (changes === null) return [];
  const { file, replaced, leftOut, unknown } = changes;
  const kinds = { replaced, 'left out': leftOut, 'left out as unknown to lockstep': unknown };
  const lines = Object.entries(kinds).flatMap(([kind, names]) =>
    names.length === 0 ? [] : `${kind}: ${names.join(', ')}`,
  );
  return [`${lines.length === 0 ? 'all' : 'only part'} of ${file} applies`, ...lines];
}
