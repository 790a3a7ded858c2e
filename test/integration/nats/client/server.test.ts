/** The process itself: its port, its store, and that nothing is left of it whoever dies. */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { reservePort } from '../../../../src/io/ports.js';
import { sweep } from '../../../../src/nats/servers/folder.js';
import { NatsServer } from '../../../../src/nats/servers/server.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { Client, isAlive, onServer, startServer } from '../../../support/nats/server.js';

it('server: uses the named binary, else the first on the PATH', () => {
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
  const file = join(dir, 'nats-server');
  expect(findServer({ PATH: dir })).toBeNull();
  writeFileSync(file, '', { mode: 0o755 });
  expect(findServer({ PATH: `/nowhere:${dir}` })).toBe(file);
  expect(findServer({ PATH: '', LOCKSTEP_NATS_SERVER: file })).toBe(file);
  expect(findServer({ PATH: dir, LOCKSTEP_NATS_SERVER: '/nowhere' })).toBeNull();
  rmSync(dir, { recursive: true });
});

onServer('server: one process', () => {
  it('killed and restarted: another process, the same port and store', async () => {
    // A program may have any name.
    const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
    const binary = join(dir, 'nats_2.x');
    symlinkSync(findServer(process.env)!, binary);
    await using server = await NatsServer.start({ binary });
    const { url, pid } = server;
    {
      await using client = await Client.connect(server);
      await client.addStream('S');
      await client.publish('S', 3, () => 's.a');
    }
    await server.kill();
    expect({ alive: isAlive(pid!), pid: server.pid }).toEqual({ alive: false, pid: null });
    await server.restart();
    expect(server.url).toBe(url);
    expect(server.pid).not.toBe(pid);
    await using client = await Client.connect(server);
    expect(await client.lastOf('S')).toBe(3);
    rmSync(dir, { recursive: true });
  });

  it('its ports stay its own while it is down, until it is closed', async () => {
    await using server = await startServer();
    const ranges = [server.url, server.monitorUrl]
      .map((url) => Number(new URL(url).port))
      .map((port) => ({ min: port, below: port + 1 }));
    await server.kill();
    for (const range of ranges) await expect(reservePort(range)).rejects.toThrow('is free');
    await expect(server.monitor('jsz')).rejects.toThrow(/does not answer \/jsz: \w/);
    await server[Symbol.asyncDispose]();
    using again = await reservePort(ranges[0]);
    expect(again.port).toBe(server.port);
  });

  it('limits of JetStream are kept, its folder is not', async () => {
    const limits = 'max_memory_store: 64MB, store_dir: "/nowhere"';
    await using server = await startServer({ config: `jetstream { ${limits} }` });
    interface Jsz {
      readonly config: { readonly max_memory: number; readonly store_dir: string };
    }
    const { config } = await server.monitor<Jsz>('jsz');
    expect(config.max_memory).toBe(64 * 1024 * 1024);
    expect(config.store_dir).toBe(join(server.storeDir, 'jetstream'));
  });

  it('stopped: the process and its folder are gone', async () => {
    const server = await startServer();
    const { pid, dir } = server;
    expect(existsSync(dir)).toBe(true);
    await server[Symbol.asyncDispose]();
    expect({ alive: isAlive(pid!), dir: existsSync(dir) }).toEqual({ alive: false, dir: false });
  });

  it('closed while it is started again: it stays down, its log is kept', async () => {
    const server = await startServer();
    server.keep();
    const restarting = server.restart().catch((error: unknown) => error);
    await server[Symbol.asyncDispose]();
    expect(await restarting).toMatchObject({ code: 'harness', message: 'n1 was closed' });
    expect({ pid: server.pid, kept: existsSync(server.logFile) }).toEqual({
      pid: null,
      kept: true,
    });
    rmSync(server.dir, { recursive: true });
  });

  it('a server that does not start: the reason is reported, and its log is kept', async () => {
    const failure: unknown = await startServer({ config: 'max_payload: oops' }).catch(
      (error: unknown) => error,
    );
    const { code, message } = failure as { code: string; message: string };
    expect(code).toBe('harness');
    const log = /; (\S+\/)server\.log: /.exec(message)?.[1];
    expect(message).toMatch(/^nats-server ended with code 1; /);
    expect(existsSync(log!)).toBe(true);
    rmSync(log!, { recursive: true });
  });

  it('a panic after its last line is a crash, and hides no later failure', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
    const binary = join(dir, 'nats-server');
    const script = [
      '#!/bin/sh',
      `'${findServer(process.env)!}' "$@" &`,
      `trap 'kill $! 2>/dev/null; wait; echo "panic: planted"; exit 2' TERM`,
      'wait',
    ];
    writeFileSync(binary, script.join('\n'), { mode: 0o755 });
    await using server = await NatsServer.start({ binary });
    await server.stop();
    expect(server.log).toContain('Server Exiting');
    expect(server.failures).toMatchObject([{ text: 'crashed while it stopped: panic: planted' }]);
    writeFileSync(binary, '#!/bin/sh\necho "[FTL] planted"\nexit 1');
    await expect(server.restart()).rejects.toMatchObject({ code: 'harness' });
    expect(server.failures.map(({ kind }) => kind)).toEqual([
      'crashed while it stopped',
      'does not start',
    ]);
    rmSync(dir, { recursive: true });
  });

  it.each([
    ['kill -9 $!; exit 0', 'crashed while it stopped'],
    ['kill $!; wait; echo "[7] 2026/01/02 03:04:05.6 [FTL] planted"; exit 1', 'planted'],
  ])('a stop that ends with `%s` is a crash', async (ending, words) => {
    const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
    const binary = join(dir, 'nats-server');
    // The server gets a group of its own, so that only the script gets the signal.
    const script = `#!/bin/bash\nset -m\n'${findServer(process.env)!}' "$@" &\ntrap '${ending}' TERM\nwait`;
    writeFileSync(binary, script, { mode: 0o755 });
    await using server = await NatsServer.start({ binary });
    await server.stop();
    expect(server.failures.map(({ text }) => text)).toEqual([expect.stringContaining(words)]);
    rmSync(dir, { recursive: true });
  });

  it('ends when its parent is killed', async () => {
    const program = `
      Symbol.asyncDispose ??= Symbol('Symbol.asyncDispose');
      const { NatsServer } = await import('./dist/src/nats/servers/server.js');
      const server = await NatsServer.start({ binary: process.argv[1] });
      process.stdout.write(JSON.stringify({ pid: server.pid, dir: server.dir }));
      setInterval(() => undefined, 1_000);
    `;
    const binary = findServer(process.env)!;
    // A place of its own: other test processes sweep the common one.
    const root = mkdtempSync(join(tmpdir(), 'lockstep-'));
    const child = spawn(process.execPath, ['--input-type=module', '-e', program, binary], {
      env: { ...process.env, TMPDIR: root },
    });
    const [told] = await new Promise<[Buffer]>((resolve) => {
      child.stdout.once('data', (part: Buffer) => resolve([part]));
    });
    const { pid, dir } = JSON.parse(told.toString()) as { pid: number; dir: string };
    expect(isAlive(pid)).toBe(true);
    child.kill('SIGKILL');
    await expect.poll(() => isAlive(pid)).toBe(false);
    expect(existsSync(dir)).toBe(true);
    sweep(root);
    expect(existsSync(dir)).toBe(false);
    rmSync(root, { recursive: true });
  });
});
