/** The page in `results`. */
import { duration, joinLines } from '../../../src/base/text.js';
import { CONCURRENCY, isExpected, type Run } from './search.js';
import type { SetUp } from './set-ups.js';
import { TOOLCHAINS } from './toolchains.js';

export interface Result {
  readonly setUp: SetUp;
  readonly runs: readonly Run[];
}

const METHOD = `# The fault search on frameworks

\`npm run frameworks -- --write\` writes this page. It installs frameworks from their registries, and gives each a
[small program](../test/tools/frameworks/programs) and [a test of ten orders](../test/tools/frameworks/tests.ts). Each order
must reach a table, a file or a stream. [The search](../docs/service.md) has its default options, except for
\`concurrency: ${CONCURRENCY}\`. FastStream, Moleculer, NestJS and the outbox use PostgreSQL behind \`nats.dependency()\`, and the last two
take their orders through \`nats.http()\`.

This measures lockstep, and does not rank the frameworks. A documented default is not a bug: to drop a message that fails
is a choice. A set-up that loses or hangs runs again with safe settings.`;

const SETTINGS = `## The settings

- **FastStream** terminates a message whose handler raises an exception. That is its
  [documented default](https://github.com/ag2ai/faststream/blob/main/docs/docs/en/getting-started/acknowledgement.md),
  \`REJECT_ON_ERROR\`. Safe: \`ack_policy=AckPolicy.NACK_ON_ERROR\`. On an overloaded machine its process can outlast the
  5 s that \`sigterm\` allows, although it has logged the end of its shutdown.
- **taskiq**'s \`PullBasedJetStreamBroker\` pulls without an expiry. If the server of its consumer crashes while the workers
  are connected to others, they wait for a pull that is gone. Safe: \`pull_consume_timeout=1\`. Both set-ups have uvloop.
  Without it an idle worker can outlast \`sigterm\`, because the handler in \`cli/worker/run.py\` does not wake the event loop.
- **Moleculer channels** drops a message after \`maxRetries\` deliveries, as its README says. The default is 3, and they
  follow each other without a pause. Safe: \`maxRetries: Infinity\`, and \`maxReconnectAttempts: -1\` for its client.
- **NestJS** follows the short example in the README of its JetStream transport, which does not await \`emit()\` and
  acknowledges first. Safe: await \`emit()\`, acknowledge after the write, and set \`maxReconnectAttempts: -1\`.
- **jnats** uses \`consume()\` with its defaults, so it takes a while to notice that a pull is gone. On an overloaded
  machine its first request can time out before any fault, and the search is undecided.
- **Watermill** has \`TrackMsgId\`, and in the pipeline of two stages a \`DurablePrefix\`. The outbox is its forwarder, and has to
  publish each order exactly once. The other tests allow duplicates.

A framework that creates its stream gives it one replica, so no leader steps down. The safe settings ask for three, and so
do the tests of jnats and the outbox.`;

export function pageOf(results: readonly Result[]): string {
  const runs = results.flatMap((result) => result.runs);
  const loads = runs.map(({ load }) => Math.round(load));
  const servers = distinct(runs.map(({ server }) => server));
  const cores = distinct(runs.map((run) => String(run.cores)));
  return joinLines([
    METHOD,
    '',
    '| set-up | expected | answer | decided by | points passed | slowest recovery | runs as expected | time of a run |',
    '| --- | --- | --- | --- | --- | --- | --- | --- |',
    ...results.map((result) => `| ${cellsOf(result).join(' | ')} |`),
    '',
    '"Fails otherwise" is a failed search in which no order was seen to be lost.',
    '"Hangs" means that no work was done within the time limit of `nats.settled()`. A recovery lasts from the end of a fault',
    `until the service works again. It depends on the machine, which had ${cores} cores and a load average of ${rangeOf(loads)}.`,
    '',
    SETTINGS,
    '',
    '## Versions',
    '',
    `- nats-server ${servers}, three servers`,
    ...Object.values(TOOLCHAINS).map(({ pins }) => `- \`${pins.join('`, `')}\``),
  ]);
}

function cellsOf({ setUp, runs }: Result): string[] {
  const { name, expected } = setUp;
  if (runs.length === 0) return [name, expected, 'not measured', '', '', '', '', ''];
  const [slowest] = runs.flatMap((run) => run.slowest ?? []).sort((a, b) => b.ms - a.ms);
  const points = runs.map((run) => run.points);
  const times = runs.map(({ elapsedMs }) => Math.ceil(elapsedMs / 60_000));
  return [
    name,
    expected,
    distinct(runs.map(({ answer }) => answer)),
    distinct(runs.flatMap(({ fault }) => (fault === null ? [] : `\`${fault}\``))),
    rangeOf(points),
    slowest === undefined ? '' : `${duration(slowest.ms)} (\`${slowest.fault}\`)`,
    `${runs.filter((run) => isExpected(setUp, run)).length} of ${runs.length}`,
    `${rangeOf(times)} min`,
  ];
}

function distinct(texts: readonly string[]): string {
  return [...new Set(texts)].join(', ');
}

function rangeOf(values: readonly number[]): string {
  return [...new Set([Math.min(...values), Math.max(...values)])].join(' to ');
}
