/**
 * Loopback ports for programs that are killed and must find their port free when they restart.
 *
 * A port is reserved by a UDP socket of the same number. That leaves the TCP port to the program,
 * keeps every other test on the machine away, and ends with this process, however that ends.
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { LockstepError } from '../base/errors.js';

export const LOOPBACK = '127.0.0.1';

export interface PortRange {
  readonly min: number;
  readonly below: number;
}

/**
 * Above 10,080, the highest port that `fetch` and browsers refuse, and below the ports that systems
 * give to outgoing connections.
 */
export const PORTS: PortRange = { min: 10_081, below: 32_768 };
const TRIES_MAX = 100;

export interface ReservedPort extends Disposable {
  readonly port: number;
}

/** A port on which nothing listens, and which nobody else reserves. Errors: harness. */
export async function reservePort({ min, below }: PortRange = PORTS): Promise<ReservedPort> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const reserved = await tryReserve(randomInt(min, below));
    if (reserved === null) continue;
    if (await isFree(reserved.port)) return reserved;
    reserved[Symbol.dispose]();
  }
  throw new LockstepError('harness', `no port from ${min} to ${below - 1} is free`);
}

/** Null: it is reserved already. Where UDP is forbidden, the port comes without a reservation. */
async function tryReserve(port: number): Promise<ReservedPort | null> {
  const socket = createSocket('udp4').unref();
  let isOpen = true;
  const release = (): void => {
    if (isOpen) socket.close();
    isOpen = false;
  };
  try {
    const bound = once(socket, 'listening');
    socket.bind({ port, address: LOOPBACK, exclusive: true });
    await bound;
  } catch (error) {
    release();
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return null;
  }
  return { port, [Symbol.dispose]: release };
}

async function isFree(port: number): Promise<boolean> {
  const probe = createServer((socket) => socket.destroy());
  try {
    await once(probe.listen({ port, host: LOOPBACK, exclusive: true }), 'listening');
  } catch {
    return false;
  }
  await once(probe.close(), 'close');
  return true;
}
