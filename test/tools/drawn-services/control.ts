/**
 * Shows without the search that a service's label is true. A broken service must come to no harm
 * without a fault, and to its bug's harm under one fault that is applied by hand. The same shape
 * without the bug must survive that fault.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type JetStreamManager } from 'nats';
import { toErrorData } from '../../../src/base/errors.js';
import { withNats, type NatsFixture, type Service } from '../../../src/index.js';
import { poll } from '../../../src/io/waits.js';
import { BUGS, type BugRow, type Interruption, type Outage } from './bugs.js';
import {
  CONSUMER,
  INPUT,
  kindNamed,
  outputOf,
  PAUSED,
  RESUME,
  totalWorkMs,
  type DrawnService,
  type Kind,
} from './description.js';
import { effectsOf, messagesOf, natsOptionsOf, send, start } from './set-up.js';

export interface Control {
  readonly holds: boolean;
  readonly text: string;
}

interface Run {
  readonly nats: NatsFixture;
  /** A client of the control's own, which sees only what the servers hold. */
  readonly jsm: JetStreamManager;
  readonly service: DrawnService;
}

const INTACT = 'each once';
const SYMPTOMS = { loss: 'missing', stall: 'missing', duplicate: 'duplicated' } as const;
const STEP = { withinMs: 60_000, everyMs: 20 };
/** Enough for elections and a new consumer. */
const RECOVERY_MS = 30_000;
/** The client's default is 10 attempts for each server, 2 s apart. */
const ALL_AWAY_MS = 35_000;
const REFUSAL_MS = 1_500;

export async function runControl(service: DrawnService, signal?: AbortSignal): Promise<Control> {
  const play = (played: DrawnService, steps: (run: Run) => Promise<string>): Promise<string> =>
    withNats(
      async ({ nats }) => {
        const connection = await connect({ servers: [...nats.urls], maxReconnectAttempts: -1 });
        try {
          return await steps({ nats, jsm: await connection.jetstreamManager(), service: played });
        } finally {
          await connection.close();
        }
      },
      { natsOptions: natsOptionsOf(played), ...(signal !== undefined && { signal }) },
    ).catch((error: unknown) => `error: ${toErrorData(error).message}`);

  const calm = await play(service, withoutFault);
  const { bug } = service;
  if (bug === null) return { holds: calm === INTACT, text: `without a fault: ${calm}` };
  const row = BUGS[bug.name];
  const experiment = (run: Run): Promise<string> =>
    withFault(run, row, kindNamed(service, bug.kind));
  const harmed = await play(service, experiment);
  const repaired = await play({ ...service, bug: null }, experiment);
  return {
    holds: calm === INTACT && harmed === SYMPTOMS[row.harm] && repaired === INTACT,
    text: `without a fault: ${calm}; with it: ${harmed}; with it and without the bug: ${repaired}`,
  };
}

async function withoutFault(run: Run): Promise<string> {
  const { nats, service } = run;
  await start(nats, service);
  await send(nats, service, messagesOf(service));
  await poll({ ...STEP, everyMs: 250 }, async () => (await look(run)) !== 'missing');
  return observe(run, 2_000);
}

async function withFault(run: Run, { experiment, harm }: BugRow, kind: Kind): Promise<string> {
  const { nats, service } = run;
  const messages = messagesOf(service);
  const { id } = messages.filter((message) => message.kind === kind)[1]!;
  const isOutage = typeof experiment === 'string';
  const [instance, ...others] = await start(
    nats,
    service,
    isOutage ? null : { step: experiment.step, id },
  );
  // Another instance would do the work of a stalled one.
  if (harm === 'stall') await Promise.all(others.map((other) => other.stop()));
  if (isOutage) {
    await send(nats, service, messages.splice(0, 1));
    await expectSoon('the first effect', async () => (await effectsIn(run)).length > 0);
    await applyOutage(run, experiment, instance!);
  }
  // A stalled service answers no request. The messages that are not sent then count as missing.
  send(nats, service, messages).catch(() => undefined);
  if (!isOutage) await interrupt(run, experiment, kind);
  return observe(run, service.ackWaitMs + 2 * totalWorkMs(service) + RECOVERY_MS);
}

async function interrupt({ nats, jsm }: Run, { fault }: Interruption, kind: Kind): Promise<void> {
  const paused = join(nats.dir, PAUSED);
  await expectSoon('the worker to pause', () => existsSync(paused));
  if (fault !== 'refusal') {
    // An early confirmation is on its way by now, but has to leave the process.
    await sleep(100);
    process.kill(Number(readFileSync(paused, 'utf8')), fault === 'kill' ? 'SIGKILL' : 'SIGTERM');
    return;
  }
  // Without its subjects the stream answers no publish, as if it had no leader.
  const stream = outputOf(kind);
  const { subjects } = (await jsm.streams.info(stream)).config;
  await jsm.streams.update(stream, { subjects: ['elsewhere'] });
  writeFileSync(join(nats.dir, RESUME), '');
  await sleep(REFUSAL_MS);
  await jsm.streams.update(stream, { subjects });
}

async function applyOutage(
  { nats, service }: Run,
  outage: Outage,
  instance: Service,
): Promise<void> {
  switch (outage) {
    case 'disconnect':
      await instance.disconnect();
      return instance.logged('reconnected');
    case 'longPartition': {
      const heal = await instance.partition();
      await instance.disconnect();
      await sleep(service.ackWaitMs + service.expiryMs + 10_000);
      return heal();
    }
    case 'allServersAway':
      await Promise.all(nats.servers.map((server) => nats.kill(server)));
      await sleep(ALL_AWAY_MS);
      await Promise.all(nats.servers.map((server) => nats.start(server)));
      return;
    case 'serverAway':
      return nats.kill(instance.server());
    case 'stepDown':
      return nats.stepDown((await nats.stream(INPUT)).consumer(CONSUMER));
  }
}

/** A loss shows only as the absence of an effect, so this watches for the whole time. */
async function observe(run: Run, withinMs: number): Promise<string> {
  const isDuplicated = async (): Promise<boolean> =>
    (await look(run).catch(() => null)) === 'duplicated';
  await poll({ withinMs, everyMs: 2_000 }, isDuplicated);
  return look(run);
}

async function look(run: Run): Promise<string> {
  const effects = await effectsIn(run);
  const distinct = new Set(effects).size;
  if (distinct < effects.length) return 'duplicated';
  return distinct < messagesOf(run.service).length ? 'missing' : INTACT;
}

function effectsIn({ nats, jsm, service }: Run): Promise<string[]> {
  return effectsOf(nats, service, async (stream) => {
    const { first_seq: first, messages: length } = (await jsm.streams.info(stream)).state;
    const read = Array.from({ length }, (_, at) =>
      jsm.streams.getMessage(stream, { seq: first + at }),
    );
    return (await Promise.all(read)).map((message) => message.string());
  });
}

async function expectSoon(what: string, isMet: () => boolean | Promise<boolean>): Promise<void> {
  if (!(await poll(STEP, isMet))) throw new Error(`waited ${STEP.withinMs} ms for ${what}`);
}
