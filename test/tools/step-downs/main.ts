/**
 * Runs `lockstep verify` while the mirror's leader steps down every few seconds. It compares the
 * mirror with its origin, then replica by replica. Exit 0 only if both results are `identical`.
 *
 *   npm run verify-through-step-downs -- [--messages 1000000] [--every SECONDS]
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect } from 'nats';
import { LockstepError } from '../../../src/base/errors.js';
import { duration } from '../../../src/base/text.js';
import { parseCount } from '../../../src/base/units.js';
import { NatsCluster } from '../../../src/nats/servers/cluster.js';
import { findServer } from '../../../src/nats/servers/binary.js';
import { parseFlags, runProgram } from '../../support/program.js';
import { PAYLOAD_BYTES, Streams } from './streams.js';

const COMMAND = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url));
const VERIFIED_WITHIN_MS = 600_000;

async function main(): Promise<number> {
  const flags = parseFlags({
    messages: { type: 'string', default: '1000000' },
    every: { type: 'string', default: '3' },
  });
  const messages = parseCount('--messages', flags.messages, { min: 1, max: 1e9 });
  const everyMs = 1_000 * parseCount('--every', flags.every, { min: 1, max: 3_600 });
  const binary = findServer(process.env);
  if (binary === null) {
    throw new LockstepError('usage', 'no nats-server on the PATH; set LOCKSTEP_NATS_SERVER');
  }
  await using cluster = await NatsCluster.start({ servers: 3, binary });
  const client = await connect({ servers: [...cluster.urls] });
  try {
    const streams = new Streams(client);
    console.log(`${await streams.fill(messages)} messages of ${PAYLOAD_BYTES} bytes are mirrored`);
    const results: boolean[] = [];
    for (const words of [['--depth', 'full'], ['--replicas']]) {
      const done = new AbortController();
      const stepping = stepDownUntil(done.signal, streams, everyMs);
      results.push(await isIdentical(cluster.urls[0]!, words).finally(() => done.abort()));
      const leaders = await stepping;
      console.log(`stepped down while it ran: ${leaders.length} (${leaders.join(' ')})\n`);
    }
    return results.every(Boolean) ? 0 : 1;
  } finally {
    await client.close();
  }
}

/** Returns the leaders that stepped down. */
async function stepDownUntil(signal: AbortSignal, streams: Streams, ms: number): Promise<string[]> {
  const leaders: string[] = [];
  while (await sleep(ms, true, { signal }).catch(() => false)) {
    const leader = await streams.stepDown();
    if (leader !== null) leaders.push(leader);
  }
  return leaders;
}

/** Runs `lockstep verify` and prints its output, time and memory. */
async function isIdentical(url: string, flags: readonly string[]): Promise<boolean> {
  const words = ['verify', 'MR', ...flags];
  console.log(`$ lockstep ${words.join(' ')}`);
  const startedAt = performance.now();
  const child = spawn(process.execPath, [COMMAND, ...words, '--server', url], {
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: VERIFIED_WITHIN_MS,
  });
  let peakKiB = 0;
  const sampler = setInterval(() => (peakKiB = Math.max(peakKiB, peakKiBOf(child.pid!))), 250);
  const ended = Promise.all([text(child.stdout), once(child, 'exit')]);
  const [output] = await ended.finally(() => clearInterval(sampler));
  const took = duration(performance.now() - startedAt);
  const memory = peakKiB === 0 ? '' : `, ${Math.round(peakKiB / 1_024)} MiB of memory at most`;
  console.log(`${output}exit ${child.exitCode ?? child.signalCode!} after ${took}${memory}`);
  const results = output.match(/^[a-z ]+(?=: MR\b)/gm);
  return child.exitCode === 0 && results?.every((result) => result === 'identical') === true;
}

/** The peak resident memory of a running process on Linux, else 0. */
function peakKiBOf(pid: number): number {
  try {
    return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0);
  } catch {
    return 0;
  }
}

await runProgram('verify-through-step-downs', main);
