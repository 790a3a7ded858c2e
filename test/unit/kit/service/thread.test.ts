/** A service that is a function in a thread: what a test does to it, and how it ends by itself. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, it, vi } from 'vitest';
import { run, type Running } from '../../../../src/kit/service/launch.js';

const folder = mkdtempSync(join(tmpdir(), 'lockstep-thread-'));
const module = join(folder, 'ticker.mjs');
const SOURCE = `
  export default ({ urls }) => {
    console.log('urls', urls.join(), process.env.GREETING);
    setInterval(() => console.log('tick', Date.now()), 1);
  };
  export const graceful = ({ signal }) => {
    const ticking = setInterval(() => console.log('tick'), 1);
    signal.addEventListener('abort', () => { clearInterval(ticking); console.log('bye'); });
  };
  export const brief = () => console.log('tick');
  export const broken = async () => { throw new TypeError('no shelf'); };
`;
writeFileSync(module, SOURCE);
afterAll(() => rmSync(folder, { recursive: true }));

let turn = 0;
function started(name?: string): { thread: Running; log: () => string } {
  const log = join(folder, `${++turn}.log`);
  const place = {
    urls: ['a', 'b'],
    env: { GREETING: 'hello' },
    cwd: undefined,
    log,
    rewrite: String,
  };
  const thread = run(name === undefined ? { module } : { module, function: name }, place);
  return { thread, log: () => readFileSync(log, 'utf8') };
}
const until = (look: () => unknown): Promise<void> =>
  vi.waitUntil(look, { timeout: 100_000, interval: 2 }).then(() => undefined);

it('thread: it gets the urls and its variables, freezes, thaws, and is killed', async () => {
  const { thread, log } = started();
  await until(() => log().includes('tick'));
  expect(log()).toContain('urls a,b hello\n');
  await thread.freeze();
  const frozenAt = Date.now();
  await sleep(50);
  const thawedAt = Date.now();
  thread.thaw();
  const ticks = (): number[] => [...log().matchAll(/tick (\d+)/g)].map(([, at]) => Number(at));
  await until(() => ticks().some((at) => at >= thawedAt));
  expect(ticks().filter((at) => at > frozenAt && at < thawedAt)).toEqual([]);
  await thread.freeze();
  await thread.end('SIGKILL');
  expect([thread.ended, thread.isEndedByUs]).toEqual(['ended with code 1', true]);
});

it('thread: a stop aborts the signal of a function that takes it', async () => {
  const { thread, log } = started('graceful');
  await until(() => log().includes('tick'));
  await thread.end('SIGTERM');
  expect(log()).toMatch(/bye\n$/);
  expect(thread.ended).toBe('ended with code 0');
  const other = started();
  await until(() => other.log().includes('tick'));
  await other.thread.end('SIGTERM');
  expect(other.thread.ended).toBe('ended with code 0');
});

it.each([
  ['brief', 0, /^tick\n$/],
  ['broken', 1, /^TypeError: no shelf\n {4}at broken/],
  ['missing', 1, /ticker\.mjs exports no function "missing"\n$/],
])('thread: %s ends by itself with code %d', async (name, code, said) => {
  const { thread, log } = started(name);
  await until(() => thread.ended !== null);
  expect([thread.ended, thread.isEndedByUs]).toEqual([`ended with code ${code}`, false]);
  expect(log()).toMatch(said);
});

it.each([
  [{ module: 'nowhere.js' }, 'service: module: "nowhere.js" is not an existing file'],
  [{ module, functoin: 'a' }, 'did you mean function?'],
  [{}, 'service: module: missing, expected the path of a module'],
  [7, 'service: 7 is not a command, or { module, function }'],
  ['', 'service: "" is not a command'],
  [[], 'service: an empty list is not a command'],
])('%j is refused', (program, text) => {
  const place = {
    urls: [],
    env: {},
    cwd: undefined,
    log: join(folder, 'none.log'),
    rewrite: String,
  };
  expect(() => run(program as never, place)).toThrow(text);
});
