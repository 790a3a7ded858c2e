import { appendFileSync, mkdtempSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ServiceLog } from '../../../../src/kit/service/service-log.js';

const MIB = 1_048_576;

function newLog(): [ServiceLog, (text: string | Uint8Array) => void] {
  const folder = mkdtempSync(join(tmpdir(), 'lockstep-log-'));
  const log = new ServiceLog(join(folder, 'log'));
  onTestFinished(() => {
    log[Symbol.dispose]();
    rmSync(folder, { recursive: true });
  });
  return [log, (text) => appendFileSync(log.path, text)];
}

it.each(['thé vert', /th. vert/])('service log: finds %s across writes and parts', (pattern) => {
  const [log, write] = newLog();
  write('thé vert\n');
  const [early, late] = [log.search(pattern, log.size), log.search(pattern, log.size)];
  const bytes = Buffer.from(`${'.'.repeat(MIB - 3)}thé vert`);
  write(bytes.subarray(0, MIB));
  expect(early()).toBe(false);
  write(bytes.subarray(MIB));
  expect([early(), late()]).toEqual([true, true]);
});

it('service log: the start of a part is not the start of the log', () => {
  const [log, write] = newLog();
  write(`a${'b'.repeat(4 * MIB)}`);
  expect([/^a/, /^b/, /^b/m, /b/y].map((pattern) => log.search(pattern, 0)())).toEqual([
    true,
    false,
    false,
    false,
  ]);
});

it('service log: the end of a log that no buffer could hold is read, in whole lines', () => {
  const [log, write] = newLog();
  write('first\n');
  truncateSync(log.path, 5_000 * MIB);
  write('\nhalf a secret\nlast\n');
  expect(log.textFrom(0, 12)).toBe('last\n');
  expect(log.lines().map(({ text }) => text)).toEqual(['half a secret', 'last']);
});

it('service log: of too many lines the last are kept', () => {
  const [log, write] = newLog();
  write(Array.from({ length: 250_000 }, (_, at) => `${at}\n`).join(''));
  const lines = log.lines();
  expect([lines.length, lines[0]?.text, lines.at(-1)?.text]).toEqual([100_000, '150000', '249999']);
});
