/** A stream compared with each of its sources, for people and machines. */
import type { VerifyReport, VerifyResultKind } from '../verify/result.js';
import { jsonLine } from '../base/text.js';
import {
  formatVerify,
  jsonOf,
  nagiosExit,
  nagiosLine,
  worstFirst,
  type VerifyFormat,
} from './verify-formats.js';
import { headline } from './verify.js';

/** @param result  the worst result of all reports */
export function formatSources(
  reports: readonly VerifyReport[],
  result: VerifyResultKind,
  format: VerifyFormat,
  strict: boolean,
): string {
  switch (format) {
    case 'text':
      return worstFirst(reports, result)
        .map((report) => formatVerify(report, format, strict))
        .join('\n');
    case 'json':
      return jsonLine({ schema: 1, result, sources: reports.map(jsonOf) });
    case 'nagios': {
      const texts = worstFirst(reports, result).map(
        (report) => `${headline(report)}. ${report.next}`,
      );
      return nagiosLine(nagiosExit({ result }, strict), texts.join(' '));
    }
    case 'prometheus':
      return inGroups(reports.map((report) => formatVerify(report, format, strict)).join(''));
  }
}

/** Puts all rows of a metric after a single line with its type. */
function inGroups(text: string): string {
  const groups = new Map<string, Set<string>>();
  for (const line of text.trimEnd().split('\n')) {
    const name = /^(?:# TYPE )?(\w+)/.exec(line)?.[1] ?? '';
    groups.set(name, (groups.get(name) ?? new Set()).add(line));
  }
  return (
    [...groups.values()]
      .flatMap((lines) => [...lines, ''])
      .filter((line) => line !== '')
      .join('\n') + '\n'
  );
}
