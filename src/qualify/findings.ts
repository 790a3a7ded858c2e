/** What a run shows against the servers, in a form that can be recognised in another run. */
import type { Symptom } from './judge.js';
import type { StreamsSummary } from './run.js';

export interface Finding {
  readonly verdict: 'violated' | 'stalled';
  readonly symptom: Symptom;
  /** The kind of stream, such as `mirror, 1 replica, max_msg_size`, or `server`. */
  readonly traits: string;
  /** Null: it concerns a server. */
  readonly stream: string | null;
  readonly text: string;
}

export function findingsOf({ reasons, streams }: StreamsSummary): Finding[] {
  const crashes = reasons
    .filter(({ verdict }) => verdict === 'violated')
    .map(({ text }): Finding => {
      return { verdict: 'violated', symptom: 'crashed', traits: 'server', stream: null, text };
    });
  const ofStreams = streams.flatMap(({ name, verdict, symptom, traits, reasons: [text = ''] }) =>
    symptom !== null && (verdict === 'violated' || verdict === 'stalled')
      ? [{ verdict, symptom, traits, stream: name, text }]
      : [],
  );
  return [...crashes, ...ofStreams];
}

/** Findings with the same label form a group. */
export function labelOf({ symptom, traits }: Pick<Finding, 'symptom' | 'traits'>): string {
  return `${symptom} (${traits})`;
}
