/** A reserved port is free, stays so for other processes, and can be reached with `fetch`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it } from 'vitest';
import { LOOPBACK, PORTS, reservePort, type PortRange } from '../../../src/io/ports.js';
import { Listener } from '../../../src/kit/service/outside/listener.js';

const only = (port: number): PortRange => ({ min: port, below: port + 1 });

/** Nothing is sent: the request ends where it would get a connection. */
async function isRefusedByFetch(port: number): Promise<boolean> {
  let isRefused = true;
  const dispatch = (): never => {
    isRefused = false;
    throw new Error('not sent');
  };
  const init = { dispatcher: { dispatch } } as unknown as RequestInit;
  await fetch(`http://${LOOPBACK}:${port}/`, init).catch(() => null);
  return isRefused;
}

it('fetch refuses the port below the range, and none in it', async () => {
  const refused = [];
  for (let port = PORTS.min - 1; port < PORTS.below; port++) {
    if (await isRefusedByFetch(port)) refused.push(port);
  }
  expect(refused).toEqual([PORTS.min - 1]);
});

it('a program can listen on a reserved port, and nobody gets it meanwhile', async () => {
  using reserved = await reservePort();
  const { port } = reserved;
  await expect(reservePort(only(port))).rejects.toThrow(`no port from ${port} to ${port} is free`);
  await using listener = await Listener.open(createServer(), port);
  reserved[Symbol.dispose]();
  await expect(reservePort(only(listener.port))).rejects.toMatchObject({ code: 'harness' });
});

it('a port that another process has reserved is free once that process is killed', async () => {
  const program = `
    Symbol.dispose ??= Symbol('Symbol.dispose');
    const { reservePort } = await import('./dist/src/io/ports.js');
    process.stdout.write(String((await reservePort()).port));
    process.stdin.resume();
  `;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program]);
  const port = Number(await once(child.stdout, 'data'));
  const refusal = await reservePort(only(port)).catch((error: unknown) => error);
  child.kill('SIGKILL');
  await once(child, 'close');
  expect(refusal).toMatchObject({ code: 'harness' });
  using reserved = await reservePort(only(port));
  expect(reserved.port).toBe(port);
});
