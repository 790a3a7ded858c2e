/**
 * Every setting of a nats-server that holds an address or a path that it writes. Each is first given
 * to a plain server, which shows that the test would notice its effect.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { objectOf, type Json } from '../../../../src/base/json.js';
import { withNats } from '../../../../src/kit/service/any-runner.js';
import { openConnection } from '../../../../src/nats/connect/connection.js';
import { ClientInsides } from '../../../../src/nats/connect/client-internals.js';
import { settingsFor } from '../../../../src/nats/connect/settings.js';
import { NatsCluster } from '../../../../src/nats/servers/cluster.js';
import { OwnedProcess } from '../../../../src/nats/servers/owned-process.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { lockstep } from '../../../support/cli.js';
import { operated } from '../../../support/nats/jwt.js';
import { Outside } from '../../../support/nats/outside.js';
import { onServer, startServer } from '../../../support/nats/server.js';

const CERT = resolve('test/fixtures/tls/cert.pem');
/** A server does not start with it, unless it gets an OCSP response or is told to ask for none. */
const MUST_STAPLE = resolve('test/fixtures/tls/must-staple.pem');
const FILES = `cert_file: "${CERT}", key_file: "${resolve('test/fixtures/tls/key.pem')}", ca_file: "${CERT}"`;
const ANY = 'listen: "127.0.0.1:-1"';

type Row = readonly [effect: string, lines: string];

/** TCP, UDP, PORT and DIR stand for places outside. */
const ROWS: readonly Row[] = [
  ['dials', 'leafnodes { remotes: [{ url: "nats://TCP" }] }'],
  ['dials', 'Leaf { Remotes: [{ urls: ["ws://TCP"] }] }'],
  ['dials', 'leaf { remotes: [{ url: "ws://127.0.0.1:1", proxy { url: "http://TCP" } }] }'],
  ['dials', `cluster { name: live, ${ANY}, routes: ["nats://TCP"] }`],
  ['dials', `gateway { name: a, ${ANY}, gateways: [{ name: b, url: "nats://TCP" }] }`],
  ['dials', 'remote_syslog: "udp://UDP"'],
  ['dials', `tls { ${FILES}, cert_file: "${MUST_STAPLE}" }, ocsp { url: "http://TCP" }`],
  ...['listen', 'http'].map((key): Row => ['listens', `${key}: "127.0.0.1:PORT"`]),
  ...['port', 'http_port', 'monitor_port', 'prof_port'].map((key): Row => [
    'listens',
    `${key}: PORT`,
  ]),
  ['listens', `tls { ${FILES} }, https: "127.0.0.1:PORT"`],
  ['listens', `tls { ${FILES} }, https_port: PORT`],
  ['listens', 'cluster { name: live, net: "127.0.0.1", port: PORT }'],
  ['listens', 'gateway { name: a, listen: "127.0.0.1:PORT" }'],
  ['listens', 'leafnodes { listen: "127.0.0.1:PORT" }'],
  ['listens', 'ws { listen: "127.0.0.1:PORT", no_tls: true }'],
  ['listens', 'websocket { host: "127.0.0.1", port: PORT, no_tls: true }'],
  ['listens', 'server_name: a, jetstream { store: "TMP" }, mqtt { listen: "127.0.0.1:PORT" }'],
  ...['pid_file', 'PidFile', 'log_file', 'logfile'].map((key): Row => [
    'writes',
    `${key}: "DIR/live"`,
  ]),
  ['writes', 'ports_file_dir: "DIR"'],
  ...['store_dir', 'storedir'].map((key): Row => ['writes', `jetstream: on, ${key}: "DIR/data"`]),
  ...['store_dir', 'storedir', 'store'].map((key): Row => [
    'writes',
    `jetstream { ${key}: "DIR/data" }`,
  ]),
];

function filled(lines: string, outside: Outside, tmp: string): string {
  const { tcp: TCP, udp: UDP, freePort, dir: DIR } = outside;
  const places: Record<string, string> = { TCP, UDP, PORT: String(freePort), DIR, TMP: tmp };
  return lines.replace(/\b(TCP|UDP|PORT|DIR|TMP)\b/g, (word) => places[word]!);
}

function ownFolder(): string {
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return dir;
}

async function expectPlainServer(
  effect: string,
  linesOf: (outside: Outside) => string,
): Promise<void> {
  using outside = await Outside.open();
  outside.write('live', 'untouched');
  const dir = ownFolder();
  const lines = linesOf(outside);
  const port = /^(listen|port):/.test(lines) ? '' : 'port: -1';
  writeFileSync(join(dir, 'nats.conf'), `host: "127.0.0.1"\n${port}\n${lines}\n`);
  const words = ['-c', join(dir, 'nats.conf')];
  const server = new OwnedProcess(findServer(process.env)!, words, join(dir, 'log'));
  try {
    await expect.poll(() => outside.effects(), { timeout: 20_000 }).toContain(effect);
  } finally {
    // The server must not write to the folder while that is removed.
    await server.end('SIGKILL');
  }
}

async function expectSealed(linesOf: (outside: Outside) => string): Promise<void> {
  using outside = await Outside.open();
  outside.write('live', 'untouched');
  outside.write('included.conf', linesOf(outside));
  await using server = await startServer({
    configFile: outside.write('nats.conf', 'include included.conf'),
  });
  await server.restart();
  await server.reload();
  expect(await outside.effects()).toEqual([]);
  for (const place of [outside.tcp, outside.udp, outside.dir])
    expect(server.shownConfig).not.toContain(place);
  await server.stop();
  expect(await outside.effects()).toEqual([]);
}

onServer('sealed servers', () => {
  it.each(ROWS)('a plain server %s, and a sealed one does not: %s', async (effect, lines) => {
    const tmp = ownFolder();
    await expectPlainServer(effect, (outside) => filled(lines, outside, tmp));
    await expectSealed((outside) => filled(lines, outside, tmp));
  });

  it.each([
    ['dials', (outside: Outside) => `resolver: "URL(http://${outside.tcp}/)"`],
    ['writes', (outside: Outside) => `resolver { type: full, dir: "${outside.dir}/jwt" }`],
  ])(
    "a plain server %s for an operator's resolver, and a sealed one does not",
    async (effect, resolver) => {
      const { config } = operated();
      // A resolver that asks another machine takes no preloaded accounts.
      const plain =
        effect === 'dials' ? config.slice(0, config.indexOf('resolver_preload')) : config;
      await expectPlainServer(effect, (outside) => `${plain}\n${resolver(outside)}`);
      await expectSealed((outside) => `${config}\n${resolver(outside)}`);
    },
  );

  it('leaves out the settings whose effect needs a system service or other hardware', async () => {
    using outside = await Outside.open();
    const lines = `syslog: true, ocsp_cache { local_store: "${outside.dir}" }, trace: true
      resolver_tls { ${FILES} }, tls { ${FILES}, ocsp_peer: true }
      jetstream { tpm { keys_file: "${outside.dir}/keys" } }`;
    await using server = await startServer({ configFile: outside.write('nats.conf', lines) });
    expect(server.configChanges!.leftOut.join(' ')).toBe(
      'syslog ocsp_cache trace resolver_tls tls.ocsp_peer jetstream.tpm',
    );
    expect(server.shownConfig).not.toMatch(/syslog|ocsp_|trace|resolver|tpm/);
  });

  it("a service test gets the accounts in a resolver's folder, and writes nothing there", async () => {
    using outside = await Outside.open();
    const { config, creds } = operated();
    mkdirSync(join(outside.dir, 'jwt'));
    for (const [, key, jwt] of config.matchAll(/^ {2}(A\w+): (\S+)$/gm))
      outside.write(`jwt/${key!}.jwt`, jwt!);
    const lines = `${config.split('resolver:')[0]!}resolver { type: full, dir: "${outside.dir}/jwt" }`;
    const login = { creds: outside.write('user.creds', creds) };
    const natsOptions = { servers: 1, config: outside.write('nats.conf', lines), login };
    await withNats(({ nats }) => nats.stream({ name: 'ORDERS' }), { natsOptions });
    expect(await outside.effects()).toEqual([]);
  });

  it('a sealed server announces no address of the file, and our client would not use one', async () => {
    using outside = await Outside.open();
    const lines = `client_advertise: "${outside.tcp}"`;
    const known = async (url: string, isFixed: boolean): Promise<number> => {
      const connection = await openConnection({
        ...settingsFor([url]),
        ...(!isFixed && { isFixed }),
      });
      const { servers } = new ClientInsides(connection);
      await connection.close();
      return servers;
    };
    const given = { servers: 3, binary: findServer(process.env)! };
    await using plain = await NatsCluster.start({ ...given, config: lines });
    expect([await known(plain.urls[0]!, false), await known(plain.urls[0]!, true)]).toEqual([2, 1]);
    await using sealed = await startServer({ configFile: outside.write('nats.conf', lines) });
    expect(sealed.shownConfig).not.toContain(outside.tcp);
  });

  it.each([
    ['run', 'streams', { streams: [{ config: { name: 'S', num_replicas: 3 } }], duration: '1s' }],
    ['run', 'a mirror', { origin: { synthetic: { messages: 100 } } }],
    ['sweep', 'streams', { streams: [{ config: { name: 'S' } }], servers: 1, duration: '1s' }],
    ['nats up', 'nothing', {}],
  ])('%s with %s names the changes, and reaches nothing', async (command, _, fields) => {
    using outside = await Outside.open();
    const lines = `pid_file: "DIR/live", prof_port: PORT, remote_syslog: "udp://UDP"
      client_advertise: "TCP", LeafNodes { remotes: [{ url: "nats://TCP" }] }
      cluster { routes: ["nats://TCP"] }, server_tags: ["az:a"]
      jetstream { store_dir: "DIR", unique_tag: "az:", domain: hub, key: sesame }`;
    const config = outside.write(
      'nats.conf',
      Buffer.from(`\ufeff${filled(lines, outside, '')}`, 'utf16le'),
    );
    const scenario = outside.write('s.yaml', JSON.stringify({ version: 1, name: 's', ...fields }));
    const words =
      command === 'nats up'
        ? ['nats', 'up', '--for', '100ms']
        : [command, scenario, '--on', 'nats', ...(command === 'sweep' ? ['--seeds', '1'] : [])];
    const { code, stdout } = await lockstep([...words, '--config', config, '--json']);
    expect(code).toBe(0);
    const json = JSON.parse(stdout) as Json;
    expect(objectOf(json['server'] ?? json)['config']).toEqual({
      file: config,
      replaced: ['cluster.routes', 'jetstream.store_dir', 'server_tags'],
      leftOut: ['pid_file', 'prof_port', 'remote_syslog', 'client_advertise', 'leafnodes'],
      unknown: [],
    });
    expect(await outside.effects()).toEqual([]);
  });

  it('a service test accepts a certificate that names only the address', async () => {
    using outside = await Outside.open();
    const lines = `tls { ${FILES}, cert_file: "${resolve('test/fixtures/tls/address-only.pem')}" }`;
    const natsOptions = {
      servers: 1,
      config: outside.write('nats.conf', lines),
      login: { tlsCa: CERT },
    };
    const created = withNats(({ nats }) => nats.stream({ name: 'ORDERS' }), { natsOptions });
    await expect(created).resolves.toMatchObject({ name: 'ORDERS' });
  });

  it('a server that runs without a setting of the file is refused', async () => {
    using outside = await Outside.open();
    const script = `#!/bin/sh\n[ "$1" = -c ] && sed -i '/key: /d' "$2"\nexec '${findServer(process.env)!}' "$@"\n`;
    const binary = join(outside.dir, 'nats-server');
    writeFileSync(binary, script, { mode: 0o755 });
    const config = outside.write('nats.conf', 'jetstream {\n  key: sesame\n}');
    const words = ['nats', 'up', '--servers', '1', '--config', config];
    const env = { LOCKSTEP_NATS_SERVER: binary };
    const { code, stderr } = await lockstep(words, undefined, env);
    expect(code).toBe(64);
    expect(stderr).toMatch(/^lockstep: --config: \S+:2: jetstream.key is not in force on .+\n$/);
  });

  it.each([process.env['LOCKSTEP_NATS_SERVER_2_9_10'], undefined])(
    'JetStream keeps its settings beside a folder of ours: %s',
    async (old) => {
      using outside = await Outside.open();
      const lines = `max_payload: 2MB, max_pending: 70MB, max_conn: 99, max_subs: 500, ping_max: 3
        ping_interval: "1m30s", write_deadline: "7s", max_control_line: 2048
        jetstream { store_dir: "/nowhere", domain: hub, max_mem: 64MB, max_file: "1G"
          cipher: aes, key: "a key", unique_tag: "AZ:", limits { max_ack_pending: 9, max_ha_assets: 8 } }`;
      const configFile = outside.write('nats.conf', lines);
      await using server = await startServer({
        configFile,
        ...(old !== undefined && { binary: old }),
      });
      const store_dir = join(server.storeDir, 'jetstream');
      expect(await server.monitor('jsz')).toMatchObject({
        config: { domain: 'hub', max_memory: 64 * 1_048_576, store_dir },
      });
    },
  );
});
