/**
 * One table of faults through a mirror scenario, a scenario with `streams` and a service test. What
 * happened is read from the servers' own logs and processes, not from lockstep's reports.
 */
import { readFileSync } from 'node:fs';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { withNats } from '../../../../src/kit/service/any-runner.js';
import type { ServerFaultText } from '../../../../src/kit/service/server-fault-text.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import { planStreams } from '../../../../src/qualify/plan.js';
import { runStreams } from '../../../../src/qualify/run.js';
import { Testbed } from '../../../../src/testbed/testbed.js';
import { onServers, played } from '../../../support/nats/runs.js';
import { jobs, JOBS, startWorker } from '../../../support/nats/services.js';

/** In this order. Each fault follows the end of the one before it. */
const FAULTS = [
  { stepDown: 'leader' },
  { metaStepDown: true },
  { reload: 'r3' },
  { freeze: 'r1', for: '200ms' },
  { partition: 'isolate:r1', for: '200ms' },
  { kill: 'r2', restartAfter: '1ms' },
] as const satisfies readonly ServerFaultText[];

const CHAINED = FAULTS.map((fault, at) => ({
  id: `f${at}`,
  ...fault,
  ...(at === 0 ? { at: '200ms' } : { after: `f${at - 1}`, delay: '300ms' }),
}));
const STREAM = { name: 'MIRROR', num_replicas: 3 };

const HARNESSES: Readonly<Record<string, () => Promise<unknown>>> = {
  async 'a mirror scenario'() {
    const origin = { synthetic: { messages: 2_000, rate: 1_000 } };
    const { summary } = await played({ origin, faults: CHAINED, holdBack: 0.5 });
    expect(summary).toMatchObject({ verdict: 'held', server: { upgradeTo: null, config: null } });
  },
  async 'a scenario with streams'() {
    const raw = {
      version: 1,
      name: 'a',
      streams: [{ config: STREAM }],
      faults: CHAINED,
      duration: '1s',
    };
    const plan = planStreams({ raw, where: () => 'a' }, { readFile: () => '', canUpgrade: false });
    const setup = { binary: findServer(process.env)! };
    const { summary, events } = await runStreams(plan, {
      setup,
      signal: new AbortController().signal,
    });
    expect(summary.verdict).toBe('held');
    const times = summary.faults.map(({ atMs }) => atMs!);
    expect(times.slice(1).filter((ms, at) => ms < times[at]! + 299)).toEqual([]);
    const states = events.flatMap(({ body }) =>
      body.kind === 'process' && body.slot === 'n2' ? body.state : [],
    );
    expect(states).toEqual(['ready', 'ended', 'starting', 'ready']);
  },
  'a service test': () =>
    withNats(async ({ nats }) => {
      await (await nats.stream(STREAM)).leader();
      await (await nats.stream(JOBS)).publish(jobs(1));
      await startWorker(nats);
      for (const fault of FAULTS) {
        await nats.inject({ ...fault, stream: STREAM.name });
        await nats.settled();
      }
      expect(nats.faults.map((line) => line.replace(/ at .*/, ''))).toEqual([
        "the step-down of MIRROR's leader",
        "the step-down of JetStream's leader",
        'the reload of n3',
        'the freeze of n1',
        'the cut of n1 | n2 n3',
        'the kill of n2',
      ]);
    }),
};

interface Seen {
  logs: string[];
  readonly conditions: Set<string>;
}

/** Watches the next test bed from outside. */
function watch(): Seen {
  const seen: Seen = { logs: [], conditions: new Set() };
  const start = Testbed.start.bind(Testbed);
  vi.spyOn(Testbed, 'start').mockImplementation(async (options) => {
    const bed = await start(options);
    const { servers } = bed;
    const watched = servers.server('n1');
    const stat = `/proc/${watched.pid!}/stat`;
    const timer = setInterval(() => {
      if (readFileSync(stat, 'utf8').includes(') T ')) seen.conditions.add('n1 is stopped');
      if (servers.isCutOff('n1')) seen.conditions.add('n1 is cut off');
    }, 5);
    // A scenario with streams stops its servers in order before it disposes of them.
    const stop = watched.stop.bind(watched);
    watched.stop = (...given) => {
      clearInterval(timer);
      return stop(...given);
    };
    const dispose = bed[Symbol.asyncDispose].bind(bed);
    bed[Symbol.asyncDispose] = () => {
      clearInterval(timer);
      seen.logs = servers.servers.slice(0, 3).map(({ logFile }) => readFileSync(logFile, 'utf8'));
      return dispose();
    };
    return bed;
  });
  return seen;
}

onServers('the test bed', () => {
  afterEach(() => vi.restoreAllMocks());

  describe.each(Object.entries(HARNESSES))('under %s', (_, run) => {
    it('every fault of the table happens', async () => {
      const seen = watch();
      await run();
      const counts = (pattern: RegExp): number[] =>
        seen.logs.map((log) => log.match(pattern)?.length ?? 0);
      expect(counts(/Starting nats-server/g)).toEqual([1, 2, 1]);
      expect(counts(/Reloaded server configuration/g)).toEqual([0, 0, 1]);
      expect([...seen.conditions]).toEqual(['n1 is stopped', 'n1 is cut off']);
      expect(
        seen.logs
          .join()
          .match(
            /Self is new JetStream cluster metadata leader|JetStream cluster new metadata leader/g,
          )!.length,
      ).toBeGreaterThan(3);
      const leaders = seen.logs.flatMap((log, server) =>
        Array.from(
          log.matchAll(/\] (\S+ \S+) .* new stream leader for '\w+ > MIRROR'/g),
          ([, time]) => `${time!} ${server}`,
        ),
      );
      const [first, second] = leaders.sort().map((line) => line.at(-1));
      expect(second).toMatch(/\d/);
      expect(second).not.toBe(first);
    });
  });
});
