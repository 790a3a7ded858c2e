import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'nats';
import { describe, it, onTestFinished } from 'vitest';
import { searchFaults, withNats } from '../../../../src/kit/service/any-runner.js';
import type { NatsFixture } from '../../../../src/kit/service/nats-fixture.js';
import { ON_THE_NEW_VERSION } from '../../../../src/kit/service/search/effects/upgrade.js';
import type { ServerFaultText } from '../../../../src/kit/service/server-fault-text.js';
import { expect, test } from '../../../../src/kit/vitest/index.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { onServers } from '../../../support/nats/runs.js';
import { doneBy, jobs, JOBS, startWorker } from '../../../support/nats/services.js';

const OLD = process.env['LOCKSTEP_NATS_SERVER_2_14_1'] ?? '';
const lacksOld = OLD === '' && process.env['LOCKSTEP_REQUIRE_NATS'] !== '1';
const natsOptions = { natsServer: OLD, upgradeTo: findServer(process.env) ?? '' };

/** As each server greets a client. */
function versionsOf({ urls }: NatsFixture): Promise<unknown[]> {
  const ask = async (url: string): Promise<unknown> => {
    const client = await connect({ servers: url });
    const { version } = client.info!;
    await client.close();
    return version;
  };
  return Promise.all(urls.map(ask));
}

onServers('a service test through an upgrade', () => {
  describe.skipIf(lacksOld)('from 2.14.1', () => {
    test.override('natsOptions', natsOptions);

    test('one server, and then all, come back with the new version', async ({ nats }) => {
      const stream = await nats.stream(JOBS);
      const worker = await startWorker(nats);
      await stream.publish(jobs(3));
      await nats.inject({ upgrade: 'n2' });
      await nats.settled({ within: '90s' });
      const { upgradeTo } = nats.server;
      expect(await versionsOf(nats)).toEqual(['2.14.1', upgradeTo, '2.14.1']);
      await nats.rollingRestart();
      await stream.publish(jobs(3));
      await nats.settled({ within: '90s' });
      expect(await versionsOf(nats)).toEqual([upgradeTo, upgradeTo, upgradeTo]);
      expect(new Set(doneBy(worker)).size).toBe(6);
    }, 300_000);

    test('the next test begins on the old version', async ({ nats }) => {
      expect(await versionsOf(nats)).toEqual(['2.14.1', '2.14.1', '2.14.1']);
      expect(nats.server).toEqual({ version: '2.14.1', upgradeTo: null, config: null });
    });

    it('a search upgrades in its rolling restart, and says so', async () => {
      const { lines, notTested } = await searchFaults(
        async ({ nats }) => {
          const stream = await nats.stream(JOBS);
          await startWorker(nats);
          await stream.publish(jobs(10));
          await nats.settled();
        },
        { natsOptions: { ...natsOptions, servers: 3 }, only: ['rollingRestart'] },
      );
      expect(lines.at(-2)).toMatch(/^on nats-server 2\.14\.1, upgraded to 2\.\d+\.\d+$/);
      expect(notTested).toContain(ON_THE_NEW_VERSION);
      expect(notTested.join()).not.toContain('upgraded');
    });

    it('a search finds a service that drops its work between two upgrades', async () => {
      const outDir = mkdtempSync(join(tmpdir(), 'lockstep-'));
      onTestFinished(() => rmSync(outDir, { recursive: true }));
      const search = searchFaults(
        async ({ nats }) => {
          const stream = await nats.stream(JOBS);
          const worker = await startWorker(nats, { MODE: 'needs one version' });
          await stream.publish(jobs(10));
          await nats.settled();
          expect(new Set(doneBy(worker)).size, 'jobs done').toBe(10);
        },
        {
          natsOptions: { ...natsOptions, servers: 3 },
          only: ['rollingRestart'],
          repeats: 0,
          outDir,
        },
      );
      await expect(search).rejects.toThrow(/failed at rollingRestart[^]*jobs done/);
    });
  });

  it.skipIf(lacksOld).each([
    [
      'runs the old version',
      `[ "$1" = -c ] && exec '${OLD}' "$@"`,
      /^n1 runs 2\.14\.1 after its upgrade/,
    ],
    [
      'does not start',
      '[ "$1" = -c ] && echo "panic: planted" && exit 2',
      /n1 does not start: panic: planted/,
    ],
  ])('a new server that %s fails the test', async (_, script, message) => {
    const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
    onTestFinished(() => rmSync(dir, { recursive: true }));
    const upgradeTo = join(dir, 'nats-server');
    writeFileSync(upgradeTo, `#!/bin/sh\n${script}\nexec '${natsOptions.upgradeTo}' "$@"\n`, {
      mode: 0o755,
    });
    const options = {
      outDir: join(dir, 'out'),
      natsOptions: { servers: 1, natsServer: OLD, upgradeTo },
    };
    await expect(withNats(({ nats }) => nats.rollingRestart(), options)).rejects.toMatchObject({
      code: 'harness',
      message: expect.stringMatching(message),
    });
  });

  it('nats.inject refuses what cannot happen, in one line', () =>
    withNats(
      async ({ nats }) => {
        await nats.stream({ name: 'ORDERS' });
        for (const [fault, text] of [
          [{ upgrade: 'n1' }, 'upgrade cannot happen: natsOptions.upgradeTo names no server'],
          [{ kill: 'n2' }, 'inject: "n2" is not n1'],
          [{ kill: 'leader', stream: 'ORDRES' }, 'did you mean ORDERS?'],
          [{ slow: 'n1' }, 'slow cannot happen: a server cannot be slowed down'],
          [{ kill: 'n1', at: '1s' }, '"at" is not a known key'],
        ] as const)
          await expect(nats.inject(fault as ServerFaultText)).rejects.toThrow(text);
        expect(nats.faults).toEqual([]);
      },
      { natsOptions: { servers: 1 } },
    ));
});
