/**
 * kill -9 at drawn moments: a journal keeps what it acknowledged, life after life, also while it
 * changes segments. crash-loop.test.ts kills whole runs.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { loadHasher } from '../../../src/base/hasher.js';
import { createPrng } from '../../../src/base/prng.js';
import { FileJournal } from '../../../src/core/journal/file-journal.js';
import { SYNC_MODES } from '../../../src/core/journal/types.js';
import { FolderDisk } from '../../../src/drivers/threads/folder-disk.js';
import { entry, folder } from '../../support/core/journals.js';
import { runsIn } from '../../support/runs.js';

/** How often one journal's process is killed. */
const KILLS = runsIn(process.env, 17);
const hasher = await loadHasher();

const DIST = new URL('../../../dist/src/', import.meta.url).href;
/** Writes without end, 50 writes ahead at most, and prints the index of the last entry whenever its write completes. */
const WRITER = `
  import { writeSync } from 'node:fs';
  import { loadHasher } from '${DIST}base/hasher.js';
  import { FileJournal } from '${DIST}core/journal/file-journal.js';
  import { FolderDisk } from '${DIST}drivers/threads/folder-disk.js';
  const [folder, sync] = process.argv.slice(1);
  const indexes = [];
  let done = 0;
  const completed = (ticket) => {
    done = ticket;
    writeSync(1, indexes[ticket] + '\\n');
  };
  const options = { disk: new FolderDisk(folder), sync, completed, hasher: await loadHasher() };
  const journal = new FileJournal({ ...options, segmentBytesMax: 20_000 });
  let index = journal.recover()?.entries.length ?? 0;
  for (let ticket = 1; ; ticket++) {
    const entries = Array.from({ length: ticket % 4 }, () => {
      const bytes = new Uint8Array(8 * (++index % 50)).fill(index + 1);
      return { term: 1, index, kind: 'batch', count: 1, bytes };
    });
    indexes[ticket] = index;
    journal.write({ ticket, term: 1, vote: 'r1.1', entries });
    journal.flush();
    do await new Promise((resolve) => setImmediate(resolve));
    while (ticket - done > 50);
  }
`;

/** Kills a writer after it acknowledged this many writes. Returns the last index it printed. */
async function killWriter(own: string, sync: string, acknowledged: number): Promise<number> {
  const words = ['--input-type=module', '-e', WRITER, own, sync];
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  let text = '';
  child.stdout.on('data', (part: Buffer) => {
    text += part.toString();
    if (text.split('\n').length > acknowledged) child.kill('SIGKILL');
  });
  await once(child, 'close');
  const [last = '0'] = text.split('\n').slice(-2);
  return Number(last);
}

describe('crash: kill -9', () => {
  it.each(SYNC_MODES)('a journal, sync: %s -> keeps all that it acknowledged', async (sync) => {
    const own = folder();
    const prng = createPrng(1).fork(sync);
    for (let kill = 1; kill <= KILLS; kill++) {
      const last = await killWriter(own, sync, prng.between('acknowledged', 1, 25));
      const completed = (): void => undefined;
      const found = new FileJournal({
        disk: new FolderDisk(own),
        sync,
        hasher,
        completed,
      }).recover();
      const entries = found?.entries ?? [];
      expect(entries.length, `kill ${kill}`).toBeGreaterThanOrEqual(last);
      const wrong = entries.filter(
        ({ index, bytes }, nth) =>
          index !== nth + 1 || bytes.some((byte) => byte !== entry(index).bytes[0]),
      );
      expect(wrong).toEqual([]);
    }
  });
});

describe('crash: an earlier release', () => {
  it('a run of journal format 1 -> resumed', async () => {
    const dir = folder();
    cpSync('test/fixtures/journal-1', dir, { recursive: true });
    const origin = ['--origin', 'synthetic:messages=40,size=16,gap=10+25', '--seed', '7'];
    const words = ['dist/src/cli/main.js', 'run', ...origin, '--dir', dir, '--resume'];
    const child = spawn(process.execPath, words, { stdio: 'pipe' });
    let text = '';
    child.stderr.on('data', (part: Buffer) => (text += part.toString()));
    const [code] = (await once(child, 'close')) as [number];
    expect([code, text]).toEqual([0, text]);
    expect(text).toContain('up to sequence 66');
  });
});
