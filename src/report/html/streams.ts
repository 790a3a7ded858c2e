/** The results of a run with `streams` as a table. */
import { listOf, numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { grouped } from '../../base/text.js';
import { untestedLines } from '../untested.js';
import type { TextTable } from './bench-types.js';

const HEAD = ['stream', 'result', 'kind', 'acknowledged', 'read back', 'from', 'clients'];

/** Streams that did not pass come first. Null: the run had no `streams`. */
export function streamsTable(summary: Json): TextTable | null {
  const streams = listOf(summary['streams']);
  if (streams.length === 0) return null;
  const hasHeld = (stream: Json): number => Number(stream['verdict'] === 'held');
  const rows = streams.toSorted((one, other) => hasHeld(one) - hasHeld(other)).map(rowOf);
  const columns = rows.some((row) => row.at(-1) !== '') ? HEAD.length : HEAD.length - 1;
  return { head: HEAD.slice(0, columns), rows: rows.map((row) => row.slice(0, columns)) };
}

/** The errors of the servers' health checks at the end of a run with `streams`. */
export function healthLines({ unhealthy }: Json): string[] {
  return Object.entries(objectOf(unhealthy)).map(
    ([server, error]) => `/healthz of ${server}: ${textOf(error)}`,
  );
}

/** What a run with `streams` did not test. */
export function untestedIn({ notTested }: Json): string[] {
  return untestedLines(Array.isArray(notTested) ? notTested.map(textOf) : []);
}

function rowOf(stream: Json): string[] {
  const { name, symptom, verdict, traits, acknowledged, matched, servers, consumers } = stream;
  const deliveries = listOf(consumers).map(
    (each) =>
      `${textOf(each['name'])}: ${grouped(numberOf(each['delivered']))} delivered, ${grouped(numberOf(each['redelivered']))} again`,
  );
  const operations = listOf(stream['workloads']).map(
    (each) => `${textOf(each['name'])}: ${grouped(numberOf(each['confirmed']))} confirmed`,
  );
  return [
    textOf(name),
    textOf(symptom) || textOf(verdict),
    textOf(traits),
    grouped(numberOf(acknowledged)),
    grouped(numberOf(matched)),
    Array.isArray(servers) ? servers.map(textOf).join(', ') : '',
    [...deliveries, ...operations].join('; '),
  ];
}
