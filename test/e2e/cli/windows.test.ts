import { expect, it } from 'vitest';
import { lockstep } from '../../support/cli.js';

const PRETEND = "Object.defineProperty(process,'platform',{value:'win32'})";

it.each([
  'nats up --for 1ms',
  'nats install --download-url none',
  'run --origin synthetic:messages=5 --on nats',
  'run --origin synthetic:messages=5 --dir dist/journals-on-windows',
])('cli: on Windows, %s points to WSL', async (line) => {
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${PRETEND}` };
  const stderr: unknown = expect.stringMatching(/^lockstep: .*WSL.*\n$/);
  expect(await lockstep(line.split(' '), undefined, env)).toEqual({ code: 64, stdout: '', stderr });
});
