/** Where a comparison ended is never lost: it is in its file, or on stderr. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { keepToken } from '../../../../src/cli/verify/resume-file.js';
import type { ResumeToken } from '../../../../src/verify/resume.js';

const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
afterAll(() => rmSync(dir, { recursive: true }));
afterEach(() => vi.restoreAllMocks());

const TOKEN = { mirror: 'M'.repeat(5_000) } as ResumeToken;
const TEXT = JSON.stringify(TOKEN);

function printedBy(file: string | undefined): string {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  keepToken(TOKEN, file);
  return write.mock.calls.map(([text]) => String(text)).join('');
}

it('a file: the advice can be pasted', () => {
  const file = join(dir, 'my token');
  expect(printedBy(file)).toBe(`go on with --resume '${file}'\n`);
  expect(readFileSync(file, 'utf8')).toBe(`${TEXT}\n`);
});

it.runIf(existsSync('/dev/full'))('a full disk: all of it is printed, however long', () => {
  const lines = printedBy('/dev/full').split('\n');
  expect(lines[0]).toMatch(/^lockstep: --resume: \/dev\/full: cannot be written to \(ENOSPC/);
  expect(lines[1]).toBe(`go on with --resume FILE, where FILE holds: ${TEXT}`);
});

it('no file was named: a long one is not printed', () => {
  expect(printedBy(undefined)).toMatch(/^the place where it ended .+ --resume FILE keeps it\n$/);
});
