/** What a run shows against the servers, in a form that can be recognised in another run. */
import type { FaultKind } from '../scenario/types.js';
import type { SymptomResult } from './stream-result.js';
import type { StreamsSummary } from './run.js';

export interface Finding extends SymptomResult {
  /** The kind of stream, such as `mirror, 1 replica, max_msg_size`, or `server`. */
  readonly traits: string;
  /** Null: it concerns a server. */
  readonly stream: string | null;
  /** Those of its stream. */
  readonly workloads?: readonly string[];
  /** The kinds of fault that have met its stream, or one that it copies. */
  readonly metBy?: readonly FaultKind[];
}

/** Every symptom of every stream. The gravest one of a stream comes first. */
export function findingsOf({ reasons, streams, faults }: StreamsSummary): Finding[] {
  const crash = { verdict: 'violated', symptom: 'crashed', traits: 'server', amount: 1 } as const;
  const crashes = reasons
    .filter(({ verdict }) => verdict === 'violated')
    .map(({ text, parts = [] }): Finding => ({
      ...crash,
      stream: null,
      consumer: null,
      parts,
      text,
    }));
  const kindsAt = (names: readonly (string | null)[]): FaultKind[] => [
    ...new Set(
      faults.filter(({ met }) => met.some((each) => names.includes(each))).map(({ kind }) => kind),
    ),
  ];
  const ofStreams = streams.flatMap(
    ({ name, origin, traits, symptom: gravest, symptoms, workloads }) =>
      symptoms
        .map((each): Finding => ({
          ...each,
          traits,
          stream: name,
          workloads: workloads.map((one) => one.name),
          metBy: kindsAt([name, origin]),
        }))
        .sort((one, other) => Number(other.symptom === gravest) - Number(one.symptom === gravest)),
  );
  return [...crashes, ...ofStreams];
}

/** What the log gave as the cause of a crash, without what differs between runs. One crash must not excuse another. */
export function causesIn(text: string): string[] {
  const [cause] = /(\b(panic|fatal error|SIG[A-Z]+):|\[FTL\]) .*/.exec(text) ?? [];
  return cause === undefined ? [] : [cause.replaceAll(/\S*\d\S*/g, '…').trimEnd()];
}

/** What a finding concerns: `ORDERS`, `books of ORDERS`, `the workload deletes of ORDERS` or `a server`. */
export function subjectOf(finding: Pick<Finding, 'stream' | 'consumer' | 'workload'>): string {
  const { stream, consumer, workload } = finding;
  const client = consumer ?? (workload && `the workload ${workload}`);
  return client === undefined ? (stream ?? 'a server') : `${client} of ${stream!}`;
}

/** Findings with the same label form a group. */
export function labelOf({ symptom, traits }: Pick<Finding, 'symptom' | 'traits'>): string {
  return `${symptom} (${traits})`;
}
