import { describe, expect, it } from 'vitest';
import { buildConfig } from '../../../../src/nats/config/build.js';
import { lostSetting } from '../../../../src/nats/config/confirm.js';
import { sealFile, type AccountSource } from '../../../../src/nats/config/seal.js';
import { writeConfig } from '../../../../src/nats/config/write.js';
import { plainValue, readerOf } from '../../../support/nats/config-values.js';

const OURS = {
  server_name: 'n1',
  listen: '127.0.0.1:1',
  http: '127.0.0.1:2',
  ports_file_dir: '/own',
  jetstream: { enabled: true, store_dir: '/own/store' },
};

function sealed(text: string, accounts: AccountSource = 'file'): ReturnType<typeof sealFile> {
  const readFile = readerOf({ 'nats.conf': text });
  return sealFile('nats.conf', { option: '--config', accounts, readFile });
}

function built(text: string, lines = ''): unknown {
  const place = { name: 'n1', dir: '/own', ports: { client: 1, monitor: 2 }, tags: [] };
  const file = sealed(text).settings;
  return plainValue(buildConfig({ ...place, jetStream: true, membership: undefined, file, lines }));
}

describe("a server's configuration: sealing", () => {
  it.each(['store_dir', 'StoreDir', 'store'])('jetstream keeps all but its %s', (key) => {
    const text = `JetStream { ${key}: "/data", Max_File: 10MB, domain: hub, ek: word }`;
    const kept = { max_file_store: 10_485_760n, domain: 'hub', key: 'word' };
    expect(built(text)).toEqual({ ...OURS, jetstream: { ...kept, ...OURS.jetstream } });
    expect(sealed(text).changes.replaced).toEqual(['jetstream.store_dir']);
  });

  it('names each change once, however it is spelled', () => {
    const text = `port: 1, PORT: 2, leaf {}, LeafNodes {}, new_key: "/x", V: 1, ping_max: $V
      accounts { A { users: [{ user: a, home: x }, { user: b, home: y }] } }, jetstream: off`;
    expect(sealed(text).changes).toEqual({
      file: 'nats.conf',
      replaced: ['port', 'jetstream'],
      leftOut: ['leafnodes'],
      unknown: ['new_key', 'accounts.*.users.home'],
    });
  });

  it("with lockstep's own accounts, nothing that decides access stays", () => {
    const { settings, changes } = sealed('accounts {}, tls {}, operator: x, debug: on', 'own');
    expect(plainValue(settings)).toEqual({ debug: true });
    expect(changes).toMatchObject({ replaced: ['accounts'], leftOut: ['tls', 'operator'] });
  });

  it.each([
    ['tls { cert_file: c, ocsp_peer: true }', { tls: { cert_file: 'c' }, ocsp: false }],
    ['operator: o', { operator: 'o', resolver: 'MEMORY' }],
    ['resolver: "URL(http://a/)"', { resolver: 'MEMORY' }],
    ['resolver { type: full, dir: jwt }', { resolver: { type: 'full', dir: '/own/jwt' } }],
    ['server_name: $UNSET, cluster { pool_size: 2 }', {}],
    [
      'accounts { P: x, A { PASSWORD: $P, users: [{ pass: $PASSWORD }] } }',
      { accounts: { A: { users: [{ password: 'x' }] } } },
    ],
    [
      'server_tags: ["AZ:a", ssd], jetstream { unique_tag: "az:" }',
      { server_tags: ['ssd', 'az:n1'], jetstream: { ...OURS.jetstream, unique_tag: 'az:' } },
    ],
  ])('%s', (text, settings) => {
    expect(built(text)).toEqual({ ...OURS, ...settings });
  });

  it("a program's own lines replace the file's, and keep all but ports and folders", () => {
    const lines = 'debug: off, port: 9, leaf { P: 7, port: $P }, cluster { port: 8 }';
    const kept = { debug: false, leafnodes: { port: 7n }, cluster: { port: 8n } };
    expect(built('debug: on', lines)).toEqual({ ...OURS, ...kept });
  });

  it.each([
    ['max_payload: $SIZE', 'nats.conf:1: max_payload: $SIZE is not set; set it in the environment'],
    ['jetstream { key: $ESAME }', 'nats.conf:1: jetstream.key: its variable is not set'],
    ['max_conn: 1\nMAX_CONN: 2', 'nats.conf:2: max_connections is also set at nats.conf:1'],
  ])('%j is refused', (text, message) => {
    expect(() => sealed(text)).toThrow(`--config: ${message}`);
  });

  it('the text for people has no password, token or key', () => {
    const { settings, secrets } = sealed(`jetstream { key: s1, prev_key: s2 }, default_sentinel: s3
      authorization { pass: s4, token: s5, users: [{ password: s6 }] }
      accounts { A { users: [{ user: a, password: s7 }] } }`);
    expect(secrets).toHaveLength(7);
    expect(writeConfig(settings, 'hidden').text).not.toMatch(/s\d/);
  });
});

describe("a server's configuration: confirming", () => {
  const config = { max_storage: 10_737_418_240, domain: 'hub', sync_always: true };
  const varz = { version: '2.15.2', max_payload: 5, ping_interval: 90e9, jetstream: { config } };
  const log = '[INF]   Encryption:      AES-GCM\n';
  const { settings } = sealed(`max_payload: 5, ping_interval: 1m30s
    jetstream { max_file_store: "10G", domain: hub, sync: always, cipher: aes, key: sesame }`);

  it('passes a server that reports every setting', () => {
    expect(lostSetting(settings, { varz, log })).toBeNull();
  });

  it.each([
    ['max_payload', { max_payload: 6 }, log],
    ['ping_interval', { ping_interval: 60e9 }, log],
    ['jetstream.max_file_store', { jetstream: { config: { ...config, max_storage: 1 } } }, log],
    ['jetstream.domain', { jetstream: { config: { ...config, domain: undefined } } }, log],
    ['jetstream.sync_interval', { jetstream: { config: { ...config, sync_always: false } } }, log],
    ['jetstream.key', {}, ''],
    ['jetstream.key', {}, log.replace('AES-GCM', 'ChaCha20-Poly1305')],
  ])('names a lost %s', (setting, changed, logged) => {
    const lost = lostSetting(settings, { varz: { ...varz, ...changed }, log: logged });
    expect(lost).toContain(`: ${setting} is not in force on nats-server 2.15.2`);
    expect(lost).not.toContain('sesame');
  });
});
