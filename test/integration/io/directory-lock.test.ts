/** One command at a time in a folder, whatever became of those before it. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { afterAll, describe, expect, it } from 'vitest';
import { Claim } from '../../../src/io/directory-lock.js';

const root = mkdtempSync(join(tmpdir(), 'lockstep-claim-'));
afterAll(() => rmSync(root, { recursive: true }));

let folders = 0;
function folder(): string {
  const dir = join(root, String(folders++));
  mkdirSync(dir);
  return dir;
}

/** The name of this process's own claims, with something changed in it. */
async function nameOf(change: { space?: string; pid?: number; started?: string }): Promise<string> {
  const dir = folder();
  using _ = (await Claim.take(dir)) as Claim;
  const [, , space, pid, started] = readdirSync(dir)[0]!.split(/[-.]/);
  const of = { space, pid, started, ...change };
  return `.lock-${of.space}-${of.pid}-${of.started}-00000000`;
}

describe('files: claims', () => {
  it('held: a second claim learns the holder; released: nothing is left', async () => {
    const dir = folder();
    const claim = await Claim.take(dir);
    expect(claim).toBeInstanceOf(Claim);
    expect(await Claim.take(dir)).toEqual({ pid: process.pid });
    (claim as Claim)[Symbol.dispose]();
    expect(readdirSync(dir)).toEqual([]);
  });

  it.runIf(process.platform === 'linux').each([
    ['its process is gone', { pid: 4_194_304 }],
    ['its process id was given again', { started: '1' }],
    ['of another machine, or from before a restart, and silent', { space: '00000000' }],
  ])('left by a crash: %s', async (_, change) => {
    const dir = folder();
    const left = join(dir, await nameOf(change));
    writeFileSync(left, '');
    utimesSync(left, 1, 1);
    using claim = (await Claim.take(dir)) as Claim;
    expect(claim).toBeInstanceOf(Claim);
    expect(readdirSync(dir)).toHaveLength(1);
  });

  it('of another machine that gives signs of life: held', async () => {
    const dir = folder();
    const other = join(dir, await nameOf({ space: '00000000', pid: 7 }));
    const beat = setInterval(() => writeFileSync(other, '\n'), 20);
    writeFileSync(other, '');
    expect(await Claim.take(dir)).toEqual({ pid: 7 });
    clearInterval(beat);
  });

  it('of two that start at the same moment one gets it', async () => {
    const gate = new Int32Array(new SharedArrayBuffer(4));
    const module = new URL('../../../dist/src/io/directory-lock.js', import.meta.url).href;
    const script = new URL(`data:text/javascript,${encodeURIComponent(STARTER)}`);
    const names = ['one', 'other'];
    const dir = folder();
    const ended = names.map((name) => {
      const starter = new Worker(script, { workerData: { gate, dir, name, module } });
      // Whoever fails would keep the other one waiting.
      starter.once('error', () => Atomics.store(gate, 0, 4 * ROUNDS));
      return new Promise((resolve) => starter.once('exit', resolve));
    });
    expect(await Promise.all(ended)).toEqual([0, 0]);
    const [one, other] = names.map((name) => readFileSync(join(dir, name), 'utf8').split(' '));
    expect(one!.map((got, round) => [got, other![round]].sort())).toEqual(
      Array(ROUNDS).fill(['claim', 'holder']),
    );
  });
});

const ROUNDS = 6;

/** Takes the folder in each round, together with the other one, and keeps it until both tried. */
const STARTER = `
  import { workerData } from 'node:worker_threads';
  import { mkdirSync, writeFileSync } from 'node:fs';
  const { gate, dir, name, module } = workerData;
  const { Claim } = await import(module);
  const got = [];
  const meet = (count) => { Atomics.add(gate, 0, 1); while (Atomics.load(gate, 0) < count); };
  for (let round = 0; round < ${ROUNDS}; round++) {
    const place = dir + '/' + round;
    mkdirSync(place, { recursive: true });
    meet(4 * round + 2);
    const taken = await Claim.take(place);
    got.push(taken instanceof Claim ? 'claim' : 'holder');
    meet(4 * round + 4);
    taken[Symbol.dispose]?.();
  }
  writeFileSync(dir + '/' + name, got.join(' '));
`;
