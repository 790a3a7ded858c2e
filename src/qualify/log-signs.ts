/** What the servers' logs add to a failed run. They explain a verdict, and never change one. */
import type { Reason } from '../run/types.js';
import type { StreamResult } from './stream-result.js';

/** Upstream: raft.go, processAppendEntry. */
export const CATCH_UP_RETRY = 'Expected first catchup entry';
/** A healthy replica may need a few attempts. */
const RETRIES_MIN = 10;
const NO_LOAD_IN_OUTAGE = 'pauses of its load in an outage';
/** Go's HTTP server survives the panic of a handler, and only drops its connection. */
const MONITORING_PANIC = /\[ERR\] monitoring: panic serving \S+: (.*)/;

/** By server. */
type Logs = ReadonlyMap<string, string>;

/** Names the warning beside a replica that is behind, and beside an outage in which the majority needs that replica. */
export function withCatchUpRetries(stream: StreamResult, logs: Logs): StreamResult {
  const repeats = (word: string): boolean =>
    (logs.get(word)?.split(CATCH_UP_RETRY).length ?? 0) > RETRIES_MIN;
  const explained = new Map(
    stream.symptoms.flatMap(({ symptom, text, parts = [] }) => {
      const named = text.split(/\W+/);
      const left = [...logs.keys()].filter((server) => !named.includes(server));
      const isDown = symptom === 'unavailable' && parts.includes(NO_LOAD_IN_OUTAGE);
      const server = (symptom === 'behind' ? named : isDown ? left : []).find(repeats);
      if (server === undefined) return [];
      return [[text, `${text}, and the log of ${server} repeats "${CATCH_UP_RETRY}"`]];
    }),
  );
  const explain = (text: string): string => explained.get(text) ?? text;
  return {
    ...stream,
    symptoms: stream.symptoms.map((each) => ({ ...each, text: explain(each.text) })),
    reasons: stream.reasons.map(explain),
  };
}

/** The panics that can be why a run lacks the reports which it needs. */
export function monitoringPanicsIn(logs: Logs): Reason[] {
  return [...logs].flatMap(([server, log]): Reason[] => {
    const cause = MONITORING_PANIC.exec(log)?.[1];
    if (cause === undefined) return [];
    const text = `${server} panicked on a request to its monitoring port: ${cause}`;
    return [{ verdict: 'inconclusive', text }];
  });
}
