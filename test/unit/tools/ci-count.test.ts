/** .ci/count.js: what CI counts as passed, of suites that it plays in parts. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';

const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
afterAll(() => {
  rmSync(dir, { recursive: true });
});

interface Counted {
  readonly counts: string;
  readonly named: readonly string[];
}

/** @param parts  for each report, the outcome of each test of one file */
function count(...parts: readonly (readonly [title: string, status: string])[][]): Counted {
  const files = parts.map((tests, at) => {
    const file = join(dir, `${at}.json`);
    const assertionResults = tests.map(([fullName, status]) => ({ fullName, status }));
    const status = tests.some(([, each]) => each === 'failed') ? 'failed' : 'passed';
    const testResults = [{ name: 'a.test.ts', status, message: '', assertionResults }];
    writeFileSync(file, JSON.stringify({ testResults }));
    return file;
  });
  const options = { encoding: 'utf8' } as const;
  const { stdout, stderr } = spawnSync(process.execPath, ['.ci/count.js', ...files], options);
  return { counts: stdout.trim(), named: stderr.trim().split('\n').filter(Boolean) };
}

it('a test that one part skips and another passes has passed, once', () => {
  const fast = [['a', 'passed'] as const, ['b', 'skipped'] as const];
  // A title may have the name of a temporary folder.
  const slow = [['another a', 'skipped'] as const, ['b', 'passed'] as const];
  expect(count(fast, slow)).toEqual({ counts: '2 0', named: [] });
});

it('a test that every part skips, or that fails in one, is a named failure', () => {
  const fast = [['a', 'passed'] as const, ['b', 'skipped'] as const];
  const slow = [['a', 'failed'] as const, ['b', 'skipped'] as const];
  const named = ['failed: a.test.ts: a', 'skipped: a.test.ts: b'];
  expect(count(fast, slow)).toEqual({ counts: '0 2', named });
});

it('tests of one name are counted each; a part without tests is a failure', () => {
  const twins = [['a', 'passed'] as const, ['a', 'skipped'] as const];
  const named = [`broken: ${join(dir, '1.json')} has no tests`, 'skipped: a.test.ts: a'];
  expect(count(twins, [])).toEqual({ counts: '1 2', named });
});
