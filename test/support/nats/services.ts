/** Small services and clients for the tests of the service kit. */
import { AckPolicy, connect, type ConsumerConfig, type JsMsg, type NatsConnection } from 'nats';
import { onTestFinished } from 'vitest';
import type {
  Consumer,
  NatsFixture,
  NewMessage,
  Service,
  ServiceOptions,
} from '../../../src/index.js';

export const JOBS = { name: 'JOBS', subjects: ['jobs.*'] };
export const IN_FIXTURES = { cwd: 'test/fixtures/services', ready: 'ready' };

/** Their bodies are the numbers from 1. */
export function jobs(length: number): NewMessage[] {
  return Array.from({ length }, (_, at) => ({ subject: 'jobs.a', body: at + 1 }));
}

export function startWorker(
  nats: NatsFixture,
  env: Readonly<Record<string, string>> = {},
  options: ServiceOptions = {},
): Promise<Service> {
  return nats.service('node worker.mjs', { ...IN_FIXTURES, env, ...options });
}

/** A service in a thread. It is ready when it has acknowledged `COUNT` jobs. */
export function startReader(
  nats: NatsFixture,
  env: Readonly<Record<string, string>> = {},
): Promise<Service> {
  return nats.service({ module: `${IN_FIXTURES.cwd}/reader.mjs` }, { ready: 'ready', env });
}

/** The sequences that the worker has logged as done, with their repeats. */
export function doneBy({ log }: Service): number[] {
  return Array.from(log.matchAll(/^done (\d+)$/gm), ([, seq]) => Number(seq));
}

/** A client in the test's process, which is closed after the test. */
export async function openClient(nats: NatsFixture, options: object = {}): Promise<NatsConnection> {
  const client = await connect({ servers: [...nats.urls], ...options });
  onTestFinished(() => client.close());
  return client;
}

/** Creates the consumer `worker` of JOBS, and reads it in the test's process. */
export async function consume(
  nats: NatsFixture,
  callback: (job: JsMsg) => void,
  config: Partial<ConsumerConfig> = {},
  login: object = {},
): Promise<Consumer> {
  const client = await openClient(nats, login);
  const whole = { durable_name: 'worker', ack_policy: AckPolicy.Explicit, ...config };
  await (await client.jetstreamManager()).consumers.add('JOBS', whole);
  const consumer = await client.jetstream().consumers.get('JOBS', 'worker');
  const reading = await consumer.consume({ callback });
  onTestFinished(() => reading.stop());
  return (await nats.stream('JOBS')).consumer('worker');
}
