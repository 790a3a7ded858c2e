/**
 * The one program behind all drawn services. Without a bug it is correct: it confirms a message only
 * after an idempotent effect, and retries everything without a limit. Each bug is a `has(…)`.
 */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, Events, type Subscription } from 'nats';
import { CONSUMER, kindNamed, outputOf, readsStream, subjectOf } from '../description.js';
import type { Kind } from '../description.js';
import { openEffects } from './effects.js';
import { Handler } from './handler.js';
import { Reader } from './reader.js';
import { dir, has, logError, retry, service, shutdown } from './settings.js';

/** Longer than the slowest handler, and shorter than the 5 s that a shutdown may take. */
const SHUTDOWN_MS = 3_500;

process.on('SIGTERM', () => shutdown.abort());
const stopped = new Promise((resolve) => shutdown.signal.addEventListener('abort', resolve));
// A message that is still unconfirmed by then is delivered again.
void stopped.then(() => sleep(SHUTDOWN_MS)).then(() => process.exit());
// Keeps the process alive, as a health endpoint would. An orphan ends with its test.
setInterval(() => existsSync(dir) || process.exit(), 1_000);

const urls = process.env['NATS_URL']!.split(',');
const connection = await retry(() =>
  connect({
    servers: has('firstServerOnly') ? urls.slice(0, 1) : urls,
    ignoreClusterUpdates: has('firstServerOnly'),
    ...(!has('givesUp') && { maxReconnectAttempts: -1 }),
    reconnectTimeWait: service.reconnectWaitMs,
    timeout: service.requestTimeoutMs,
    pingInterval: 10_000,
  }),
);
void connection.closed().then((error) => {
  logError(error ?? 'the connection is closed');
  if (!has('givesUp')) process.exit(1);
});

const { domain, heartbeatMs, bug } = service;
const options = { timeout: service.requestTimeoutMs, ...(domain !== null && { domain }) };
const js = connection.jetstream(options);
const jsm = await retry(() => connection.jetstreamManager(options));
if (bug?.name === 'purgesAtStart') {
  await retry(() => jsm.streams.purge(outputOf(kindNamed(service, bug.kind))));
}

const handler = new Handler(await openEffects(js));
const reader = readsStream(service) ? new Reader(js, jsm, handler) : null;
await reader?.start();
const requests = service.kinds.filter(({ role }) => role === 'request').map(serve);
void watchReconnects();
if (heartbeatMs !== null) {
  setInterval(() => connection.isClosed() || connection.publish('status.worker'), heartbeatMs);
}
await retry(() => connection.flush());
console.log('ready');

await stopped;
reader?.end();
for (const { subscription } of requests) subscription.unsubscribe();
await handler.finish();
await connection.flush().catch(logError);
process.exit();

function serve(kind: Kind): { kind: Kind; subscription: Subscription } {
  const subscription = connection.subscribe(subjectOf(kind, '*'), {
    queue: CONSUMER,
    callback(error, message) {
      if (error !== null) throw error;
      const confirm = (): void => void message.respond('done');
      handler.handle({ kind, id: message.string(), confirm }).catch(logError);
    },
  });
  return { kind, subscription };
}

async function watchReconnects(): Promise<void> {
  for await (const { type } of connection.status()) {
    if (type !== Events.Reconnect) continue;
    console.log('reconnected');
    reader?.onReconnect();
    requests.find(({ kind }) => has('deafAfterReconnect', kind))?.subscription.unsubscribe();
  }
}
