/** `lockstep replay`: runs a file again in virtual time and prints the end of its conversation. */
import type { Command } from 'commander';
import { VERDICT_CODES } from '../exit-codes.js';
import { withHelp } from './help.js';
import { addOutputFlags } from '../output-flags.js';
import type { ReplayFlags } from '../sweep/replay.js';

export function addReplayCommand(program: Command): void {
  const command = program
    .command('replay')
    .summary('run a failed seed again from its replay file')
    .description('run a replay file in the simulator and print its last messages')
    .argument('<file>', 'what lockstep sweep --shrink wrote, or a scenario; - for standard input')
    .option('--until <event>', 'stop before this fault, message fault or event number')
    .option('--lines <n>', 'how many lines of the transcript to print, or all', '40')
    .option('--json', 'print only the summary')
    .option('--out-dir <dir>', 'the folder for events.ndjson, transcript.txt and summary.json')
    .action(async (path: string, flags: ReplayFlags) => {
      const { replay } = await import('../sweep/replay.js');
      process.exitCode = await replay(path, flags);
    });
  const examples = [
    ['the last 40 lines before the failure', 'replay .lockstep/replay-catch-up-9.yaml'],
    ['stop before event 120, and print every line', 'replay a.yaml --until 120 --lines all'],
  ] as const;
  withHelp(addOutputFlags(command), examples, VERDICT_CODES);
}
