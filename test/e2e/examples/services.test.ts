/** Services that are wrong on purpose: each example finds the mistake, and its error leads there. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { onServers } from '../../support/nats/runs.js';
import { failuresOf, UserFolder } from '../../support/user-folder.js';

onServers('examples: a wrong service is found', () => {
  it.each([
    ['projector', 'store late', /^ {2}as if seq .* lost, \w+ the kill of projector/m],
    [
      'projector',
      'count again',
      /^ {2}as if seq .* counted (twice|three times), \w+ the kill of projector/m,
    ],
    ['biller', 'side by side', /^ {2}reordered: received\[\d+\]: seq \d+ came \w+ seq \d+$/m],
    ['cache', 'only new', /^ {2}as if seq .* lost, \w+ the kill of cache/m],
    [
      'shop',
      'answer first',
      /^key "orders": "order \d+" is not in this read, but was in the set$/m,
    ],
  ])('%s: %s', async (example, mistake, reason) => {
    using folder = new UserFolder();
    const [message, ...others] = failuresOf(
      await folder.play({ MISTAKE: mistake }, [`${example}.test.ts`]),
    );
    expect(others).toEqual([]);
    expect(message).toMatch(reason);
    expect(message).toMatch(/^report: \.lockstep\/\S+\/report\.html$/m);
    const [text = ''] = message!.split(/^ +at /m);
    expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(20);
    expect(text).toMatch(
      /^replay: LOCKSTEP_NATS_SERVER=2\.\S+ LOCKSTEP_SEED=1 LOCKSTEP_ON=nats npx vitest run /m,
    );
    expect(message).toMatch(
      /^logs: \.lockstep\/\S+: log-\w+\.txt, log-n1\.txt, log-n2\.txt, log-n3\.txt$/m,
    );
  });
});

onServers('a wrong call', () => {
  it('gets one line if nothing has run, and else the logs too', async () => {
    using folder = new UserFolder();
    const wrong = "nats.arm({ fault: 'killBeforAck' });";
    const tests = [
      "import { test } from 'lockstep/vitest';",
      `test('first', ({ nats }) => { ${wrong} });`,
      `test('later', async ({ nats }) => { await nats.inject({ reload: 'n1' }); ${wrong} });`,
    ];
    writeFileSync(join(folder.path, 'wrong.test.js'), tests.join('\n'));
    const [first, later] = failuresOf(await folder.play({}, ['wrong.test.js']));
    expect(first).toMatch(/^[^\n]*did you mean killBeforeAck\?\n +at /);
    expect(later).toMatch(/^faults: the reload of n1 [^]*^logs: /m);
  });
});
