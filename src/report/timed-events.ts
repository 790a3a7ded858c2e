/** Writes events that were collected in memory: those of a service test or of a run with `streams`. */
import { EVENTS_FILE, pageFileOf } from '../io/layout.js';
import type { OutputFolder } from '../io/output-folder.js';
import { encodeEvent, type TimedEvent } from '../run/events.js';
import { renderPage } from './html/document.js';
import { ReportBuilder } from './html/report-builder.js';

/** The paths of the files; null: it was not written. */
export interface WrittenEvents {
  readonly events: string | null;
  readonly page: string | null;
}

/** @param name  of the file of events; the HTML report is written beside it */
export function writeEvents(
  folder: OutputFolder,
  events: readonly TimedEvent[],
  name = EVENTS_FILE,
): WrittenEvents {
  const stamped = events.map(({ atMs, body }) => ({ at: Number(atMs.toFixed(3)), body }));
  const page = (): string => {
    const builder = new ReportBuilder();
    for (const { at, body } of stamped) builder.take({ ...body, at });
    return renderPage(builder.build());
  };
  return {
    events: folder.write(
      name,
      stamped.map(({ at, body }) => `${encodeEvent(at, body)}\n`).join(''),
    ),
    page: folder.write(pageFileOf(name), page),
  };
}
