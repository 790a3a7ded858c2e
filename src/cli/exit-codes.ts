/**
 * The exit codes of every command. `--help` prints this table, and a test compares it with the
 * docs.
 */
import { EXIT } from '../run/types.js';
import { EXIT_USAGE } from '../base/errors.js';

export interface ExitCode {
  readonly code: number;
  /** The verdict or result for this code. */
  readonly name: string;
  readonly meaning: string;
}

const USAGE: ExitCode = {
  code: EXIT_USAGE,
  name: 'usage',
  meaning: 'a flag, a variable or a file is wrong: one line says what, and there is no result',
};
const HARNESS: ExitCode = {
  code: EXIT.harness,
  name: 'harness',
  meaning: 'lockstep itself failed, which says nothing about the cluster',
};

/** For commands that check a cluster: run, sweep, merge and replay. */
export const VERDICT_CODES: readonly ExitCode[] = [
  { code: EXIT.held, name: 'held', meaning: 'nothing lost, no stall' },
  {
    code: EXIT.violated,
    name: 'violated',
    meaning: 'a replica does not hold what the origin delivered, or an invariant is broken',
  },
  {
    code: EXIT.inconclusive,
    name: 'inconclusive',
    meaning: 'a time limit, a signal or a busy machine came first',
  },
  {
    code: EXIT.stalled,
    name: 'stalled',
    meaning: 'no progress for longer than allowed, or the mirror stopped permanently',
  },
  {
    code: EXIT.uncovered,
    name: 'uncovered',
    meaning: 'a required fault or state was not triggered',
  },
  USAGE,
  HARNESS,
];

/** A benchmark found a figure slower than in an earlier result. */
export const EXIT_SLOWER = 5;

/** For benchmarks. */
export const BENCH_CODES: readonly ExitCode[] = [
  { code: EXIT.held, name: 'measured', meaning: 'every run passed' },
  {
    code: EXIT.violated,
    name: 'violated',
    meaning: 'a replica does not hold what the origin delivered',
  },
  {
    code: EXIT.inconclusive,
    name: 'inconclusive',
    meaning: 'a signal ended it, or the machine was too busy to compare',
  },
  { code: EXIT.stalled, name: 'stalled', meaning: 'a cluster did not recover from a fault' },
  { code: EXIT_SLOWER, name: 'slower', meaning: 'than in the result that --compare names' },
  USAGE,
  HARNESS,
];

export const VERIFY_CODES: readonly ExitCode[] = [
  { code: 0, name: 'identical', meaning: 'every message is the same on both sides' },
  { code: 0, name: 'no difference seen', meaning: 'in the part that was read' },
  { code: 0, name: 'explained', meaning: 'every difference has a reason; 1 with --strict' },
  { code: 1, name: 'different', meaning: 'a difference has no reason' },
  { code: 2, name: 'inconclusive', meaning: 'a server did not answer, or reading ended early' },
  {
    code: 3,
    name: 'behind',
    meaning: 'messages are missing at the end, and the mirror stands still',
  },
  USAGE,
  HARNESS,
];

/** The exit code of Nagios for an unknown state, whatever the reason. */
export const NAGIOS_UNKNOWN = 3;

export const SERVERS_CODES: readonly ExitCode[] = [
  { code: 0, name: 'ended', meaning: 'by a signal or by --for, and everything is removed' },
  USAGE,
  { ...HARNESS, meaning: 'no server is left, or none started' },
  {
    code: 130,
    name: 'interrupted',
    meaning: 'Ctrl-C before the servers were ready; 143 after SIGTERM, 129 after SIGHUP',
  },
];

export const COMPARE_CODES: readonly ExitCode[] = [
  {
    code: EXIT.held,
    name: 'no worse',
    meaning: 'no symptom is more frequent or larger on the new version',
  },
  {
    code: EXIT.violated,
    name: 'worse',
    meaning: 'one is, or the upgrade or the rollback fails, beyond chance',
  },
  {
    code: EXIT.inconclusive,
    name: 'inconclusive',
    meaning: 'a difference may be chance, or a run decided nothing',
  },
  USAGE,
  HARNESS,
];

export const SCENARIO_CODES: readonly ExitCode[] = [
  { code: 0, name: 'done', meaning: 'the scenario was printed' },
  { code: EXIT.inconclusive, name: 'inconclusive', meaning: 'the server did not answer' },
  { ...USAGE, meaning: 'a flag is wrong, the server refuses, or no stream can be tested' },
  HARNESS,
];

export const INSTALL_CODES: readonly ExitCode[] = [
  { code: 0, name: 'installed', meaning: 'the server is in the cache' },
  { ...USAGE, meaning: 'a flag is wrong, a tool is missing, or there is no such release' },
  { ...HARNESS, meaning: 'the download, its checksum or the build failed' },
  { code: 130, name: 'interrupted', meaning: 'by Ctrl-C; 143 after SIGTERM, 129 after SIGHUP' },
];

export const CHECK_CODES: readonly ExitCode[] = [
  { code: 0, name: 'valid', meaning: 'every file can be run' },
  { ...USAGE, meaning: 'a file is wrong: one line for each says where, and what to write' },
  HARNESS,
];

export const WORKER_CODES: readonly ExitCode[] = [
  {
    code: 0,
    name: 'ended',
    meaning: 'by a signal or by --idle; its unfinished seeds are run again',
  },
  { code: EXIT.inconclusive, name: 'inconclusive', meaning: 'the server did not answer' },
  {
    ...USAGE,
    meaning: 'a flag is wrong, the server refuses the farm, or the sweeps need another version',
  },
  HARNESS,
];

/** For commands that only print or write something. */
export const PLAIN_CODES: readonly ExitCode[] = [
  { code: 0, name: 'done', meaning: 'everything was printed or written' },
  USAGE,
  HARNESS,
];

/** The code of an error that the command has already printed. Only its exit code remains. */
export const ALREADY_PRINTED = 'lockstep.alreadyPrinted';
