/** Runs the commands of docs/verify.md, and compares their output with the page. */
import { expect, it } from 'vitest';
import { lockstep } from '../../../support/cli.js';
import { blocksOf, shapeOf } from '../../../support/docs/blocks.js';
import { Client, onServer, startServer } from '../../../support/nats/server.js';
import { addMirror, reached } from '../../../support/verify/mirrors.js';

onServer('docs/verify.md', () => {
  it('shows what the commands print', async () => {
    await using server = await startServer();
    await using client = await Client.connect(server);
    const sources = [{ name: 'ORDERS' }, { name: 'RETURNS' }];
    for (const { name } of sources) await client.addStream(name);
    await client.publish('ORDERS', 1_000, () => 'orders.new');
    await addMirror(client, 'M_ORDERS', 'ORDERS');
    await client.addStream('ALL', { subjects: undefined, sources });
    await reached(client, 'ALL', 1_000);
    await client.publish('RETURNS', 20, () => 'returns.new');
    await reached(client, 'ALL', 1_020);
    await client.deleteMessages('ALL', 613);
    expect.hasAssertions();
    for (const { text } of blocksOf('docs/verify.md')) {
      const [command = '', ...lines] = text.split('\n');
      const { stdout } = await lockstep([...command.split(' ').slice(2), '-s', server.url]);
      expect(shapeOf(stdout)).toEqual(shapeOf(lines.join('\n')));
    }
  });
});
