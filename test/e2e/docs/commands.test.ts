/** The manual's commands are parsed, and played with fewer messages and seeds where that shows it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CommanderError, type Command } from 'commander';
import { afterAll, describe, expect, it } from 'vitest';
import { loadHasher } from '../../../src/base/hasher.js';
import { newProgram } from '../../../src/cli/program.js';
import { parseScenario } from '../../../src/scenario/parse.js';
import { compareReceived } from '../../../src/kit/received/received.js';
import { lockstepHere } from '../../support/cli.js';
import { blockOf, blocksOf, HELD, MANUAL, shapeOf } from '../../support/docs/blocks.js';

const dir = mkdtempSync(join(tmpdir(), 'lockstep-manual-'));
afterAll(() => rmSync(dir, { recursive: true }));

/** The words of each `lockstep` command on a page, in blocks and in sentences. */
function commandsOf(page: string): string[] {
  const inBlocks = blocksOf(page).flatMap(({ text }) => text.replaceAll('\\\n', ' ').split('\n'));
  const inText = readFileSync(page, 'utf8').matchAll(/`((?:npx )?lockstep [^`]+)`/g);
  return [...inBlocks, ...Array.from(inText, ([, line]) => line!.replaceAll('\n', ' '))].flatMap(
    (line) => /^(?:\$ )?(?:npx )?lockstep (.+?)(?: +#.*)?$/.exec(line)?.[1]?.trim() ?? [],
  );
}

/** Parses a command without doing what it says. */
async function parse(words: string): Promise<void> {
  const program = newProgram();
  const leaves = (command: Command): Command[] =>
    command.commands.length === 0 ? [command] : command.commands.flatMap(leaves);
  for (const command of leaves(program)) command.action(() => undefined);
  const isIncomplete = (error: unknown): boolean =>
    error instanceof CommanderError && error.code === 'commander.missingArgument';
  await program.parseAsync(words.split(/\s+/), { from: 'user' }).catch((error: unknown) => {
    // A sentence names a command without its file.
    if (!isIncomplete(error)) throw error;
  });
}

/** Plays a command of the manual. */
async function play(page: string, words: string, smaller: readonly [string, string][]) {
  expect(commandsOf(page)).toContain(words);
  const short = smaller.reduce((text, [from, to]) => text.replace(from, to), words);
  return lockstepHere(short.split(/\s+/));
}

describe('docs: blocks', () => {
  it.each(MANUAL)('%s: a test runs each block, or there is a reason', (page) => {
    const held = Object.keys(HELD[page] ?? {});
    const begins = blocksOf(page).map(
      ({ text }) =>
        held.find((begin) => text.startsWith(begin)) ??
        `add it to test/support/docs/blocks.ts: ${text}`,
    );
    expect(begins.sort()).toEqual(held.sort());
  });

  it.each(MANUAL.flatMap((page) => commandsOf(page).map((words) => [page, words] as const)))(
    '%s: lockstep %s',
    async (_, words) => {
      await expect(parse(words)).resolves.toBeUndefined();
    },
  );
});

describe('docs: commands', () => {
  it('a fault is the same as a flag and in a file', async () => {
    const [flag = '', , inFile = ''] = blockOf('docs/faults.md', '--fault partition').split('\n');
    const origin = 'origin: { synthetic: { messages: 1 } }';
    const text = `version: 1\nname: a\n${origin}\nfaults:\n  ${inFile}\n`;
    const out = join(dir, 'flag');
    const short = [
      '--on',
      'sim',
      '--origin',
      'synthetic:messages=100,gap=5+20000',
      '--quiet',
      '--out-dir',
      out,
    ];
    await lockstepHere(['run', ...flag.split(' '), ...short]);
    const [, config = ''] = readFileSync(join(out, 'events.ndjson'), 'utf8').split('\n');
    const { plan } = JSON.parse(config) as { readonly plan: { readonly faults: unknown } };
    expect(plan.faults).toEqual(parseScenario(text, 'docs', () => '').faults);
  });

  it('the fields of a run that heals are read', () => {
    const origin = 'origin: { synthetic: { messages: 1 } }';
    const text = `version: 1\nname: a\n${origin}\n${blockOf('docs/simulator.md', 'sim:')}`;
    expect(parseScenario(text, 'docs', () => '')).toMatchObject({ name: 'a' });
  });

  it('a fault that no thread can have is refused as shown', async () => {
    const [, shown] = blockOf('docs/faults.md', '$ lockstep run --fault reload').split('\n');
    const words = 'run --fault reload=leader,at=100ms';
    const { code, stderr } = await play('docs/faults.md', words, []);
    expect([code, stderr]).toEqual([64, `lockstep: ${shown}\n`]);
  });

  it('lost messages are reported as shown', async () => {
    const sent = Array.from({ length: 1_000 }, (_, at) => ({ seq: at + 1, body: `${at}` }));
    const received = sent.filter(({ seq }) => seq < 812 || seq > 815);
    const faults = [{ text: 'the kill of r2 at 1.2 s', seq: 811 }];
    const { named } = await compareReceived(received, sent, await loadHasher(), {}, faults);
    const [, shown] = blockOf('docs/vitest.md', 'toMatchLedger: failed').split('\n');
    expect(named).toEqual([shown!.trim()]);
  });

  it('the main job ends as the first page shows', async () => {
    const { code, stdout } = await lockstepHere(['run', '--on', 'sim']);
    const shown = shapeOf(blockOf('README.md', 'held: nothing lost'));
    const onSim = (lines: readonly string[]): string[] =>
      lines.slice(0, -2).map((line) => line.replace('threads', 'sim').replace(' in N ms', ''));
    expect(code).toBe(0);
    expect(onSim(shapeOf(stdout))).toEqual(onSim(shown));
  });

  it.each<[string, string, [string, string][]]>([
    [
      'docs/scenarios.md',
      'run --origin synthetic:messages=1e6,size=128,gap=40000+25000,rate=40000',
      [
        ['1e6', '5e3'],
        ['gap=40000', 'gap=400'],
      ],
    ],
    [
      'docs/scenarios.md',
      'run --origin nats-gaps:ORDERS.gaps.json,info=ORDERS.info.json',
      [
        ['ORDERS.gaps', 'test/fixtures/nats/ORDERS.gaps'],
        ['ORDERS.info', 'test/fixtures/nats/ORDERS.info'],
      ],
    ],
    [
      'docs/scenarios.md',
      'run main-job --fault freeze=follower:lagging,at=100ms..400ms,for=100ms --seed 7',
      [],
    ],
    ['docs/sweeps.md', 'sweep --seeds 5000', [['5000', '3']]],
  ])('%s: lockstep %s: held', async (page, words, smaller) => {
    const onSim: [string, string][] = words.startsWith('run') ? [['run', 'run --on sim']] : [];
    const { code, stderr } = await play(page, words, [...smaller, ...onSim]);
    expect([code, code === 0 ? '' : stderr]).toEqual([0, '']);
  });

  it('docs/start.md: a sweep of the strict scenario finds it stalled', async () => {
    const file = join(dir, 'strict.yaml');
    writeFileSync(file, blockOf('docs/start.md', 'version: 1'));
    const words = 'sweep strict.yaml --seeds 100 --keep-going';
    const { code } = await play('docs/start.md', words, [
      ['strict.yaml', `${file} --out-dir ${join(dir, 'sweep')}`],
      ['100', '2'],
    ]);
    expect(code).toBe(3);
  });

  it('docs/sweeps.md: a failed sweep prints what the page shows', async () => {
    const file = join(dir, 'swept.yaml');
    writeFileSync(file, blockOf('docs/start.md', 'version: 1'));
    const words = 'sweep strict.yaml --seeds 100 --shrink --cores 1';
    const { stdout } = await play('docs/sweeps.md', words, [
      ['strict.yaml', `${file} --out-dir ${join(dir, 'shrunk')} --shrink-limit 10m`],
    ]);
    const results = (text: string): string[] =>
      shapeOf(text).filter((line) => /^(seed|faults|coverage|stalled)/.test(line));
    expect(results(stdout)).toEqual(results(blockOf('docs/sweeps.md', '$ npx')));
  });

  it('docs/scenarios.md: the scenario that fails on purpose shows why', async () => {
    const words = 'run a1-a-ignored-refused-skip --details';
    const { code, stdout } = await play('docs/scenarios.md', words, [
      ['--details', '--details --on sim'],
    ]);
    expect(code).toBe(1);
    expect(stdout).toMatch(/refused skips 6 to 15.*rolled back from 16 to 5.*6 ok/s);
  });

  it('docs/journals.md: a run is resumed', async () => {
    const words = 'run --origin synthetic:messages=1e6,rate=100000 --dir journals';
    const smaller: [string, string][] = [
      ['1e6', '1e3'],
      ['journals', join(dir, 'journals')],
    ];
    expect(await play('docs/journals.md', words, smaller)).toMatchObject({ code: 0 });
    expect(await play('docs/journals.md', `${words} --resume`, smaller)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('resumed') as string,
    });
  });
});
