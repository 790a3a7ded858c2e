/**
 * Preloaded into every thread of a run that will be killed (`node --import`). It writes a line to
 * descriptor 3 before the replica goes on, so a kill cannot hide an acknowledgement or a sync.
 */
import { writeSync } from 'node:fs';
import { basename } from 'node:path';

export type Witnessed =
  | { readonly kind: 'recovering' }
  /** A replica applied everything up to this sequence, so a majority had acknowledged it. */
  | { readonly kind: 'applied'; readonly last: number }
  | { readonly kind: 'created'; readonly file: string }
  /** The file is durable up to `end`. Its replica had applied `last` when the sync began. */
  | { readonly kind: 'synced'; readonly file: string; readonly end: number; readonly last: number };

function report(event: Witnessed): void {
  writeSync(3, `${JSON.stringify(event)}\n`);
}

async function watchReplica(): Promise<void> {
  const { FileJournal } = await import('../../../src/core/journal/file-journal.js');
  const { Segment } = await import('../../../src/core/journal/segment.js');
  const { Store } = await import('../../../src/core/stream/store.js');
  const recover = Reflect.get(FileJournal.prototype, 'recover');
  const append = Reflect.get(Segment.prototype, 'append');
  const sync = Reflect.get(Segment.prototype, 'sync');
  const apply = Reflect.get(Store.prototype, 'apply');
  let last = 0;
  FileJournal.prototype.recover = function () {
    report({ kind: 'recovering' });
    return recover.call(this);
  };
  Segment.prototype.append = function (parts) {
    if (this.end === 0) report({ kind: 'created', file: this.file });
    append.call(this, parts);
  };
  Segment.prototype.sync = function (ended) {
    const covered = { file: this.file, end: this.end, last };
    sync.call(this, (error) => {
      if (error === null) report({ kind: 'synced', ...covered });
      ended(error);
    });
  };
  Store.prototype.apply = function (bytes, count) {
    const outcome = apply.call(this, bytes, count);
    last = this.lastSeq;
    report({ kind: 'applied', last });
    return outcome;
  };
}

if (basename(process.argv[1] ?? '') === 'replica.js') await watchReplica();
