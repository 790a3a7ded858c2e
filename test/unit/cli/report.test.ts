/** `lockstep report`: a page from any file of events, and nothing lost when that is not possible. */
import { exec } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { LOST } from '../../support/html-report.js';
import { lockstepHere, PROGRAM } from '../../support/cli.js';

const dir = mkdtempSync(join(tmpdir(), 'lockstep-report-'));
const text = LOST.map((event) => `${JSON.stringify(event)}\n`).join('');
const events = join(dir, 'events.ndjson');
writeFileSync(events, text);
afterAll(() => rmSync(dir, { recursive: true }));

describe('cli: report', () => {
  it('writes the page beside the events, and prints its path', async () => {
    const page = join(dir, 'report.html');
    expect(await lockstepHere(['report', events])).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(page) as string,
    });
    expect(readFileSync(page, 'utf8')).toContain('<title>violated: a &lt;b>lost&lt;/b> message');
  });

  it('takes the folder of a run', async () => {
    expect((await lockstepHere(['report', dir])).stdout).toContain(join(dir, 'report.html'));
  });

  it.each(['all', 'all/sweep', 'all/sweep/summary.json'])(
    'names the events near %s',
    async (path) => {
      const seed = join(dir, 'all/sweep/seed-3.ndjson');
      mkdirSync(join(dir, 'all/sweep'), { recursive: true });
      writeFileSync(seed, text);
      writeFileSync(join(dir, 'all/sweep/summary.json'), '{}');
      const { code, stderr } = await lockstepHere(['report', join(dir, path)]);
      expect([code, stderr]).toEqual([64, expect.stringContaining(seed)]);
    },
  );

  it('replaces no page of others that has the same name', async () => {
    const [theirs, page] = [join(dir, 'orders.ndjson'), join(dir, 'orders.html')];
    writeFileSync(theirs, text);
    writeFileSync(page, 'my orders');
    const { code, stderr } = await lockstepHere(['report', theirs]);
    const why = 'is not a report of lockstep; name another file with --out';
    expect([code, stderr]).toEqual([64, `lockstep: report: ${page} ${why}\n`]);
    expect(readFileSync(page, 'utf8')).toBe('my orders');
  });

  it('reads events that were saved as UTF-16', async () => {
    const wide = join(dir, 'seed-7.ndjson');
    writeFileSync(wide, Buffer.from(`\u{feff}${text}`, 'utf16le'));
    expect(await lockstepHere(['report', wide])).toMatchObject({ code: 0 });
    expect(readFileSync(join(dir, 'seed-7.html'), 'utf8')).toContain('r2 lacks 5');
  });

  it('reads UTF-16 from standard input, and writes the page to standard output', async () => {
    const wide = join(dir, 'wide');
    writeFileSync(wide, Buffer.from(text, 'utf16le'));
    const line = `${PROGRAM} report - --out - < ${wide}`;
    const { stdout } = await promisify(exec)(line, { maxBuffer: 1 << 24 });
    expect(stdout).toBe(readFileSync(join(dir, 'report.html'), 'utf8'));
  });

  it('never writes over the events', async () => {
    const { code, stderr } = await lockstepHere(['report', events, '--out', events]);
    expect([code, stderr]).toEqual([
      64,
      `lockstep: --out: ${events} holds the events; name another file\n`,
    ]);
    expect(readFileSync(events, 'utf8')).toBe(text);
  });

  it('a file that ends after its byte order mark: one line that names it', async () => {
    const half = join(dir, 'half');
    writeFileSync(half, Buffer.of(0xff, 0xfe));
    const { code, stderr } = await lockstepHere(['report', half]);
    expect([code, stderr]).toEqual([64, `lockstep: ${half}: is empty\n`]);
  });

  it('a file that is not there: one line', async () => {
    const { code, stderr } = await lockstepHere(['report', join(dir, 'none')]);
    expect([code, stderr]).toEqual([64, `lockstep: report: ${dir}/none: no such file\n`]);
  });
});
