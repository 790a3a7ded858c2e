/** `--via`: shares work through a NATS server. */
import { LockstepError } from '../../base/errors.js';
import { refuseIfEnded } from '../../io/waits.js';
import type { SweepSubject } from '../../sweep/seeds.js';
import { readBuild } from '../../sweep/farm/build.js';
import { refuseLocal, type Job } from '../../sweep/farm/job.js';
import { FarmedSweep } from '../../sweep/farm/sweep.js';
import { resolveSettings } from '../../nats/connect/settings.js';
import { WorkQueue, type QueueOptions } from '../../sweep/farm/work-queue.js';
import type { ConnectionFlags } from '../connection-flags.js';
import { connectionOf } from '../connection-options.js';
import { statusStream } from '../output-flags.js';
import { warn } from '../warn.js';
import type { SweepCommand, SweepFlags } from './request.js';

export function openQueue(
  flags: ConnectionFlags,
  options: Omit<QueueOptions, 'onWarning'>,
): Promise<WorkQueue> {
  const settings = resolveSettings(connectionOf(flags, process.env), process.env);
  return WorkQueue.open(settings, { ...options, onWarning: warn });
}

/** Errors: usage; timeout, also if the signal comes before the server has answered. */
export async function openQueueFor(
  subject: SweepSubject,
  flags: SweepFlags,
  signal: AbortSignal,
): Promise<WorkQueue> {
  refuseLocal(subject);
  const queue = await openQueue(flags, { signal, createsStreams: true }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    throw new LockstepError('timeout', '--via: interrupted before the server answered');
  });
  statusStream(flags).write(`the seeds wait for lockstep worker --via, of build ${readBuild()}\n`);
  return queue;
}

/** Runs a sweep with workers. It stays on the server until its results are written. */
export async function withWorkers(
  { asked, subject }: SweepCommand,
  flags: SweepFlags,
  signal: AbortSignal,
  run: (sweep: FarmedSweep) => Promise<number>,
): Promise<number> {
  const job: Job = { build: readBuild(), asked: { ...asked, seeds: asked.seeds! }, subject };
  await using queue = await openQueueFor(subject, flags, signal);
  const sweep = new FarmedSweep(job, queue, signal);
  const code = await run(sweep);
  try {
    refuseIfEnded(signal);
    await sweep.remove();
  } catch (error) {
    if (!signal.aborted) throw error;
    const cancel = `lockstep worker --via URL --cancel ${sweep.id}`;
    warn(`the workers continue: the same command resumes the sweep, and ${cancel} removes it`);
  }
  return code;
}
