/** What is in a folder before a command writes to it, and what happens if it cannot be written. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { OutputFolder, type OutputOptions } from '../../../src/io/output-folder.js';

const root = mkdtempSync(join(tmpdir(), 'lockstep-output-'));
afterAll(() => rmSync(root, { recursive: true }));

let folders = 0;
/** A folder with these files, each of which holds its own name. */
function folder(...names: readonly string[]): string {
  const dir = join(root, String(folders++));
  mkdirSync(dir);
  for (const name of names) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), name);
  }
  return dir;
}

function filesIn(dir: string): string[] {
  const entries = readdirSync(dir, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => !entry.isDirectory() && !entry.name.startsWith('.lock'));
  return files.map(({ parentPath, name }) => join(parentPath, name).slice(dir.length + 1)).sort();
}

const warnings: string[] = [];
const options: OutputOptions = {
  option: '--out-dir',
  writes: ['summary.json'],
  onWarning: (text) => void warnings.push(text),
};

/** Opens the folder, writes a summary and closes it. */
async function run(dir: string, more: Partial<OutputOptions> = {}): Promise<void> {
  using output = await OutputFolder.open(dir, { ...options, ...more });
  output.write('summary.json', 'new');
}

describe('files: output folder: earlier runs', () => {
  it('their files move to a folder of their own, others stay', async () => {
    const old = ['summary.json', 'summary.json.part', 'seed-17.ndjson', 'replay-a-17.json'];
    const others = ['notes.txt', 'seed-17.txt', 'sim/notes.txt', 'nats/server', 'summary.json.bak'];
    const dir = folder(...old, ...others, 'sim/events.ndjson', 'sim/summary.json');
    await run(dir);
    const moved = [...old, 'sim/events.ndjson', 'sim/summary.json'].map(
      (name) => `earlier-1/${name}`,
    );
    expect(filesIn(dir)).toEqual([...moved, ...others, 'summary.json'].sort());
    expect(readFileSync(join(dir, 'earlier-1/summary.json'), 'utf8')).toBe('summary.json');
    await run(dir);
    expect(readFileSync(join(dir, 'earlier-2/summary.json'), 'utf8')).toBe('new');
    expect(filesIn(dir)).toHaveLength(moved.length + others.length + 2);
  });

  it('a file that the command reads stays, unless it is written over', async () => {
    const dir = folder('replay-stalled-1.yaml', 'replay-stalled-1.ndjson', 'summary.json');
    const reads = ['replay-stalled-1.yaml', 'summary.json'].map((name) => join(dir, '.', name));
    await run(dir, { reads });
    expect(filesIn(dir)).toEqual([
      ...['earlier-1/replay-stalled-1.ndjson', 'earlier-1/summary.json'],
      ...['replay-stalled-1.yaml', 'summary.json'],
    ]);
  });

  it('a link stays and is written through; its old content is kept', async () => {
    const dir = folder('results/latest');
    symlinkSync('results/latest', join(dir, 'summary.json'));
    await run(dir);
    const read = (name: string): string => readFileSync(join(dir, name), 'utf8');
    expect([read('results/latest'), read('earlier-1/summary.json')]).toEqual([
      'new',
      'results/latest',
    ]);
  });

  it('discarded: as if nothing had been', async () => {
    const dir = folder('summary.json', 'sim/events.ndjson');
    using output = await OutputFolder.open(dir, options);
    output.file('events.ndjson').write('x');
    output.write('summary.json', 'new');
    output.discard();
    expect(filesIn(dir)).toEqual(['sim/events.ndjson', 'summary.json']);
    expect(readFileSync(join(dir, 'summary.json'), 'utf8')).toBe('summary.json');
    expect(existsSync(join(dir, 'earlier-1'))).toBe(false);
  });

  it('a folder that was made and stayed empty is removed', async () => {
    const dir = join(folder(), 'a', 'b');
    (await OutputFolder.open(dir, options))[Symbol.dispose]();
    expect(existsSync(dirname(dir))).toBe(false);
  });
});

describe('files: output folder: failed writes', () => {
  const file = join(folder('afile'), 'afile');

  it.each([
    ['a file', file, /afile: cannot be written to \(.+\)$/],
    ['in a file', join(file, 'x'), /afile\/x: cannot be written to \(.+\)$/],
    ['a folder in place of a file', folder('summary.json/x'), /: cannot be written to \(.+\)$/],
  ])('refused before the start: %s', async (_, dir, says) => {
    const refused = OutputFolder.open(dir, options);
    await expect(refused).rejects.toMatchObject({ code: 'usage' });
    await expect(refused).rejects.toThrow(says);
  });

  it('in use: refused, or the next one is taken', async () => {
    const dir = folder();
    using _ = await OutputFolder.open(dir, options);
    const text = `--out-dir: ${dir}: another part of this command writes there; name another folder`;
    await expect(OutputFolder.open(dir, options)).rejects.toThrow(text);
    using next = await OutputFolder.openFree(dir, options);
    expect(next.path).toBe(`${dir}-2`);
  });

  it('a part in use: nothing in it is moved', async () => {
    const dir = folder('summary.json', 'sim/events.ndjson');
    using _ = await OutputFolder.open(join(dir, 'sim'), options);
    writeFileSync(join(dir, 'sim/events.ndjson'), '');
    await expect(OutputFolder.open(dir, options)).rejects.toThrow(
      /sim: another part of this command writes there/,
    );
    expect(filesIn(dir)).toContain('summary.json');
  });

  it.runIf(existsSync('/dev/full'))('later: one warning, and nothing is thrown', async () => {
    const dir = folder();
    for (const name of ['summary.json', 'events.ndjson']) symlinkSync('/dev/full', join(dir, name));
    warnings.length = 0;
    using output = await OutputFolder.open(dir, options);
    expect(output.file('events.ndjson').write('x')).toBe(false);
    expect(output.write('summary.json', 'new')).toBe(null);
    expect(output.write('transcript.txt', 'new')).toBe(join(dir, 'transcript.txt'));
    expect(warnings).toEqual([
      expect.stringMatching(/^--out-dir: .+: cannot be written to any more \(ENOSPC.+\)/),
    ]);
  });
});
