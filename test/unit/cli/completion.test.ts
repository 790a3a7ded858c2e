import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { candidates } from '../../../src/cli/completion.js';
import { newProgram } from '../../../src/cli/program.js';

/** Names that may stand in place of the last word. */
function offered(line: string): string[] {
  return candidates(newProgram(), line.split(' ')).map(({ name }) => name);
}

describe('cli: completion', () => {
  it.each([
    ['re', ['report', 'replay']],
    ['nats ', ['install', 'list', 'scenario', 'compare', 'up', 'help']],
    ['check nats/kill', ['nats/kill-all']],
    ['run main', ['main-job']],
    ['sweep --seeds 5 tail', ['tail-gap']],
    ['run --on ', ['threads', 'sim', 'nats']],
    ['run --skip e', ['entries']],
    ['run --timing ', ['nats-2.15']],
    ['sweep --timing ', ['nats-2.15']],
    ['verify M --format p', ['prometheus']],
    ['run --al', ['--allow-faults']],
    [
      'run t',
      ['tsconfig.build.json', 'tsconfig.docs.json', 'tsconfig.json', 'typedoc.json', 'tail-gap'],
    ],
    ['scenarios t', ['tail-gap']],
    ['replay ', []],
    ['run --out-dir ', []],
    ['run ./sub/a', []],
  ])('lockstep %s -> %j', (line, names) => {
    expect(offered(line)).toEqual(names);
  });

  it('bash: the script asks the program', async () => {
    const script = `
      lockstep() { node dist/src/cli/main.js "$@"; }
      eval "$(lockstep completion bash)"
      COMP_WORDS=(lockstep run main); COMP_CWORD=2; COMP_LINE='lockstep run main'; COMP_POINT=17
      _lockstep_completion; printf '%s\\n' "\${COMPREPLY[@]}"`;
    const { stdout } = await promisify(execFile)('bash', ['-c', script]);
    expect(stdout).toBe('main-job\n');
  });
});
