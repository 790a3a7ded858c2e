/**
 * A database for tests without one. A line is `begin`, `commit`, `has KEY` or `add KEY`, and the
 * response is how often the key had been added. A connection that breaks loses its transaction.
 */
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { Listener } from '../../../src/kit/service/outside/listener.js';

export interface Store extends AsyncDisposable {
  readonly url: string;
  readonly keys: readonly string[];
}

export function openStore(): Promise<Store> {
  return listen(serve);
}

/** It sends a new connection one byte, and that late. */
export function openSlowStore(delayMs: number): Promise<Store> {
  return listen((socket) => void setTimeout(() => socket.write('.'), delayMs));
}

async function listen(accept: (socket: Socket, keys: string[]) => void): Promise<Store> {
  const keys: string[] = [];
  const listener = await Listener.open(createServer((socket) => accept(socket, keys)));
  return {
    url: `store://shop:hunter22@127.0.0.1:${listener.port}/orders`,
    keys,
    [Symbol.asyncDispose]: () => listener[Symbol.asyncDispose](),
  };
}

function serve(socket: Socket, keys: string[]): void {
  let open: string[] | null = null;
  const lines = createInterface({ input: socket }).on('error', () => undefined);
  lines.on('line', (line) => {
    const [verb, key = ''] = line.split(' ');
    socket.write(`${keys.filter((each) => each === key).length}\n`);
    if (verb === 'begin') open = [];
    if (verb === 'add') (open ?? keys).push(key);
    if (verb !== 'commit') return;
    for (const added of open ?? []) keys.push(added);
    open = null;
  });
}
