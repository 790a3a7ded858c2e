/** What the servers' logs add to a failed run. They explain a verdict, and never change one. */
import type { Reason } from '../run/types.js';
import type { StreamResult } from './stream-result.js';

/** Upstream: raft.go, processAppendEntry. */
export const CATCH_UP_RETRY = 'Expected first catchup entry';
/** Upstream: jetstream_cluster.go, monitorStream. */
export const SEQUENCE_MISMATCH = 'last sequence mismatch';
/** A healthy replica may need a few attempts. */
const RETRIES_MIN = 10;
const NO_LOAD_IN_OUTAGE = 'pauses of its load in an outage';
/** Go's HTTP server survives the panic of a handler, and only drops its connection. */
const MONITORING_PANIC = /\[ERR\] monitoring: panic serving \S+: (.*)/;

/** By server. */
type Logs = ReadonlyMap<string, string>;

type Found = StreamResult['symptoms'][number];

/** Adds to a stall what a server logs while it tries again and again to catch up. */
export function withCatchUpRetries(stream: StreamResult, logs: Logs): StreamResult {
  const remarkOf = (servers: readonly string[], line: string, before = ''): string | null => {
    const repeats = (server: string): boolean =>
      (logs.get(server)?.split(before + line).length ?? 0) > RETRIES_MIN;
    const server = servers.find(repeats);
    return server === undefined ? null : `the log of ${server} repeats "${line}"`;
  };
  const all = [...logs.keys()];
  const mismatch = remarkOf(all, SEQUENCE_MISMATCH, ` > ${stream.name}': `);
  const explained = new Map(
    stream.symptoms.flatMap((found) => {
      const { symptom, text } = found;
      const remark =
        remarkOf(suspectsOf(found, all), CATCH_UP_RETRY) ??
        (symptom === 'stuck' || symptom === 'behind' ? mismatch : null);
      return remark === null ? [] : [[text, `${text}, and ${remark}`]];
    }),
  );
  const explain = (text: string): string => explained.get(text) ?? text;
  return {
    ...stream,
    symptoms: stream.symptoms.map((each) => ({ ...each, text: explain(each.text) })),
    reasons: stream.reasons.map(explain),
  };
}

/** That warning names no stream. So it counts for a replica that is behind, and for those that an outage has left. */
function suspectsOf({ symptom, text, parts = [] }: Found, servers: readonly string[]): string[] {
  const named = text.split(/\W+/);
  if (symptom === 'behind') return servers.filter((server) => named.includes(server));
  const isDown = symptom === 'unavailable' && parts.includes(NO_LOAD_IN_OUTAGE);
  return isDown ? servers.filter((server) => !named.includes(server)) : [];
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
