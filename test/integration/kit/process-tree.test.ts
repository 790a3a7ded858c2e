/** Descendants that hide from their program in each way, and what reaches them. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { OwnedThread } from '../../../src/kit/service/owned-thread.js';
import { OwnedProcess } from '../../../src/nats/servers/owned-process.js';
import { listProcesses, readPs } from '../../../src/nats/servers/process-table.js';
import { ProcessTree, send } from '../../../src/nats/servers/process-tree.js';

const folder = mkdtempSync(join(tmpdir(), 'lockstep-tree-'));
afterAll(() => rmSync(folder, { recursive: true }));
const BUILT = new URL('../../../dist/src/nats/servers/owned-process.js', import.meta.url);

/** Each argument is a way to start a descendant. Their ids are printed in one line. */
const LAUNCHER = join(folder, 'launcher.mjs');
writeFileSync(
  LAUNCHER,
  `import { spawn } from 'node:child_process';
  import { once } from 'node:events';
  const sleeper = \`'\${process.execPath}' -e 'setTimeout(() => {}, 300000)'\`;
  const start = async (line, { out = 'ignore', ...options } = {}) => {
    const stdio = ['ignore', out, 'ignore', 'pipe'];
    const child = spawn('/bin/sh', ['-c', line], { detached: true, stdio, ...options });
    return String(await once(child.stdio[3], 'data')).trim();
  };
  const child = (options) => start('echo $$ >&3; exec ' + sleeper, options);
  const orphan = (options) => start(sleeper + ' & echo $! >&3', options);
  const ways = {
    session: () => child(),
    bare: () => child({ env: {} }),
    orphan: () => orphan(),
    bareOrphan: () => orphan({ env: {}, out: 'inherit' }),
    deaf: () => start('trap "" TERM; echo $$ >&3; exec sleep 300'),
  };
  const launch = async (names) => console.log('ids', ...(await Promise.all(names.map((name) => ways[name]()))));
  export default () => launch(['session']);
  process.on('SIGUSR2', () => process.exit(3));
  if (process.argv.length > 2) await launch(process.argv.slice(2));`,
);
const PORTABLE = ['session', 'bare', 'orphan'];
const WAYS = process.platform === 'linux' ? [...PORTABLE, 'bareOrphan'] : PORTABLE;

let turn = 0;
function newLog(): string {
  const log = join(folder, `${++turn}.log`);
  writeFileSync(log, '');
  return log;
}

const until = <T>(look: () => T) => vi.waitUntil(look, { timeout: 100_000, interval: 10 });

async function idsIn(log: string): Promise<number[]> {
  const line = await until(() => /^ids (.*)\n/m.exec(readFileSync(log, 'utf8'))?.[1]);
  const ids = line.split(' ').map(Number);
  onTestFinished(() => {
    for (const pid of ids) if (statesOf([pid]) !== '') send(pid, 'SIGKILL');
  });
  return ids;
}

/** A letter for each process that has not ended: T if it is stopped, else R. */
function statesOf(ids: readonly number[]): string {
  const rows = execFileSync('ps', ['-A', '-o', 'pid=', '-o', 'stat='], { encoding: 'utf8' });
  return [...rows.matchAll(/(\d+) +([^Z\s])/g)]
    .flatMap(([, pid, state]) => (ids.includes(Number(pid)) ? (state === 'T' ? 'T' : 'R') : []))
    .join('');
}

async function launched(ways: readonly string[]): Promise<[OwnedProcess, number[]]> {
  const log = newLog();
  const owned = new OwnedProcess(process.execPath, [LAUNCHER, ...ways], log, {
    withChildren: true,
  });
  onTestFinished(async () => {
    await owned.end('SIGKILL');
  });
  return [owned, await idsIn(log)];
}

it('process tree: a freeze and a kill reach every descendant, and no other tree', async () => {
  const [[owned, ids], [, others]] = await Promise.all([launched(WAYS), launched(['orphan'])]);
  owned.freeze();
  await until(() => statesOf(ids) === 'T'.repeat(WAYS.length));
  owned.thaw();
  await until(() => statesOf(ids) === 'R'.repeat(WAYS.length));
  await owned.end('SIGKILL');
  expect([statesOf(ids), statesOf(others)]).toEqual(['', 'R']);
});

it('process tree: one that was killed leaves the next process with the same log alone', async () => {
  const log = newLog();
  const old = ProcessTree.create(log);
  await old.kill();
  const next = new OwnedProcess('sleep', ['300'], log, { withChildren: true });
  old.freeze();
  await old.kill();
  expect([old.survey(), statesOf([next.pid])]).toEqual([[], 'R']);
  await next.end('SIGKILL');
});

it('process tree: ps finds the descendants, too', async () => {
  const log = newLog();
  const tree = ProcessTree.create(log, readPs);
  const env = tree.marked(process.env);
  spawn(process.execPath, [LAUNCHER, ...PORTABLE], { env, stdio: [0, openSync(log, 'a'), 2] });
  const ids = await idsIn(log);
  expect(statesOf(ids)).toBe('RRR');
  await tree.kill();
  expect(statesOf(ids)).toBe('');
});

it('process tree: descendants end with a program that exits by itself', async () => {
  const [owned, ids] = await launched(PORTABLE);
  owned.survey();
  owned.signal('SIGUSR2');
  await owned.gone;
  expect([owned.ended, statesOf(ids)]).toEqual(['ended with code 3', '']);
});

it.each([
  [PORTABLE, 100_000, 'clean'],
  [['deaf'], 100, 'killed'],
])('process tree: SIGTERM for %j, then a kill after %d ms: %s', async (ways, withinMs, result) => {
  const [owned, ids] = await launched(ways);
  owned.survey();
  expect([await owned.end('SIGTERM', withinMs), statesOf(ids)]).toEqual([result, '']);
});

it('process tree: descendants end when lockstep is killed', async () => {
  const log = newLog();
  const args = JSON.stringify([process.execPath, [LAUNCHER, ...WAYS], log, { withChildren: true }]);
  const program = `import('${BUILT.href}').then(({ OwnedProcess }) => new OwnedProcess(...${args}))`;
  const owner = spawn(process.execPath, ['-e', program]);
  const ids = await idsIn(log);
  expect(statesOf(ids)).toHaveLength(WAYS.length);
  owner.kill('SIGKILL');
  await once(owner, 'exit');
  await until(() => statesOf(ids) === '');
});

it('process tree: the processes of a thread freeze and end with it', async () => {
  const log = newLog();
  const thread = new OwnedThread({ module: LAUNCHER, name: 'default', urls: [] }, log, {});
  const ids = await idsIn(log);
  await thread.freeze();
  await until(() => statesOf(ids) === 'T');
  await thread.end('SIGKILL');
  expect(statesOf(ids)).toBe('');
});

it('process tree: a stranger that has the id of a former member is none', () => {
  const marks = { variable: 'NONE', log: '' };
  const parent = listProcesses(marks).find(({ pid }) => pid === process.ppid)!;
  const tables = [[{ ...parent, isMarked: true }], [parent], [{ ...parent, start: 'later' }]];
  const tree = new ProcessTree(marks, () => tables.shift()!);
  expect([tree.survey(), tree.survey(), tree.survey()].map(({ length }) => length)).toEqual([
    1, 1, 0,
  ]);
});

const variable = `LOCKSTEP_TREE_${'0'.repeat(32)}`;

it.each([
  [[]],
  [['', '', '99']],
  [['PATH', '', '99']],
  [[variable, '', '1']],
  [[variable, '', '']],
])('process tree: the reaper takes no tree from %j', (args) => {
  expect(() => ProcessTree.left(args)).toThrow('only lockstep starts it');
});
