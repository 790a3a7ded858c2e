/** The keys from which sweeps draw are those of the server's source, which `go install` has kept. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { findServer, versionOf } from '../../../../src/nats/servers/binary.js';
import { onServers } from '../../../support/nats/runs.js';

onServers('the list of keys', () => {
  it('has every key of streams and consumers that the server knows', async ({ skip }) => {
    const version = await versionOf(findServer(process.env)!);
    const { output } = spawnSync('go', ['env', 'GOMODCACHE'], { encoding: 'utf8' });
    const cache = (output as typeof output | null)?.[1]?.trim() ?? '';
    const source = join(cache, `github.com/nats-io/nats-server/v2@v${version}/server`);
    skip(!existsSync(source), 'the server was not built with go install');
    const keysOf = (file: string, type: string): string[] => {
      const text = readFileSync(join(source, file), 'utf8');
      const [struct] = new RegExp(`^type ${type} struct \\{$[^]*?^\\}`, 'm').exec(text)!;
      return Array.from(struct.matchAll(/`json:"(\w+)/g), ([, key]) => key!).sort();
    };
    expect(JSON.parse(readFileSync('test/fixtures/nats/keys.json', 'utf8'))).toEqual({
      stream: keysOf('stream.go', 'StreamConfig'),
      consumer: keysOf('consumer.go', 'ConsumerConfig'),
    });
  });
});
