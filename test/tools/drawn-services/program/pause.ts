/** Holds the worker at one step of one message, so that a control can apply its fault there. */
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PAUSED, RESUME, type Cue } from '../description.js';
import { cue, dir, isStopping } from './settings.js';

/** Only the first process that gets here pauses. */
export async function pauseIfCued(step: Cue['step'], id: string): Promise<void> {
  const paused = join(dir, PAUSED);
  if (cue?.step !== step || cue.id !== id || existsSync(paused)) return;
  writeFileSync(`${paused}.${process.pid}`, String(process.pid));
  renameSync(`${paused}.${process.pid}`, paused);
  while (!existsSync(join(dir, RESUME)) && !isStopping()) await sleep(10);
}
