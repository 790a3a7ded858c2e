/** The page of known server bugs, from the stored runs of the recipes. */
import { cellText } from '../../../src/qualify/report/compare.js';
import { readResults } from '../../tools/server-bugs/results.js';
import type { Part } from './tables.js';

const UPSTREAM = 'https://github.com/nats-io/nats-server';

function bySymptom(...issues: number[]): string {
  const links = issues.map((issue) => `[#${issue}](${UPSTREAM}/issues/${issue})`);
  return `It is matched to ${links.join(' and ')} by its symptom only.`;
}

/** By recipe: a title, and what happens. */
const BUGS: Readonly<Record<string, readonly [title: string, text: string]>> = {
  'nats/refused-skip': [
    'A filtered mirror stops after a refused skip',
    'A mirror of one replica refuses a message, and the next delivery follows a gap. The mirror ' +
      'stays stuck after the limit is lifted, and reports no error. ' +
      `[Pull request 8152](${UPSTREAM}/pull/8152) fixed this in 2.14.1.`,
  ],
  'nats/full-mirror': [
    'A mirror that was full shifts its sequences',
    'A mirror of one replica with `discard: new` drops the messages that do not fit. Once it has ' +
      'room, it stores later ones under their sequences, with lag 0 and a healthy `/healthz`. ' +
      'If it is scaled up then, 2.15.2 fails to apply its next skip on each replica, and it has no leader any more (error 10008). ' +
      'This has not been reported upstream.',
  ],
  'nats/scaled-mirror': [
    'A mirror stops when it scales up',
    'After `num_replicas` of a mirror goes from 1 to 3, it takes no more messages, with lag 0 and ' +
      'no error. It is not matched to an upstream report.',
  ],
  'nats/lifted-limit': [
    'A lifted limit comes back at a restart',
    'A stream once had `max_msgs`. After a restart the servers apply that limit again, and remove ' +
      'acknowledged messages. It is not matched to an upstream report.',
  ],
  'nats/deleted-consumers': [
    'An update and a restart delete consumers',
    "After an update of a stream, a snapshot of the servers' metadata lacks its consumers. A server " +
      'that restarts from it has lost them. It is matched to ' +
      `[pull request 7939](${UPSTREAM}/pull/7939) by its symptom only.`,
  ],
  'nats/refused-write': [
    'A refused compare-and-set is stored',
    'After a partition, the old and the new leader of a stream both get a write. The old one answers ' +
      'first, with "wrong last sequence", and the new one stores the value. A caller may then hold a lock ' +
      'that it believes it lost, or apply an update twice. It takes routes that resume at different times, as ' +
      'with `systemDelay`. A plain client confirms it on 2.12.1, 2.15.2 and 2.15.3. This has not been reported upstream.',
  ],
  'nats/kill-all': [
    'A new stream vanishes when all servers are killed',
    `After the restart no server has the stream. ${bySymptom(6888)}`,
  ],
  'nats/scale-up': [
    'Scaling up loses the stream',
    'The only server with the messages is killed just after `num_replicas` went from 1 to 3. The ' +
      'empty replicas take over, or the server deletes its copy as an orphan. ' +
      bySymptom(7038, 7509),
  ],
  'nats/empty-vote': [
    'An empty replica elects a stale one',
    `One follower is behind, the other was wiped, and the leader is away. ${bySymptom(7038)}`,
  ],
  'nats/truncated-block': [
    'A truncated block is not repaired',
    "A follower's oldest block file loses its second half, and the follower goes on without " +
      `those messages. This goes beyond what servers promise. ${bySymptom(7549)}`,
  ],
};

export function serverBugs(): Part {
  const results = readResults();
  const sections = Object.entries(BUGS).map(([recipe, [title, text]]) => {
    const cells = Object.entries(results[recipe]!).sort(([one], [other]) =>
      one.localeCompare(other, 'en', { numeric: true }),
    );
    const rows = [
      ['recipe', ...cells.map(([version]) => version)],
      ['---', ...cells.map(() => '---')],
      [
        `\`${recipe}\``,
        ...cells.map(([, cell]) => (cell.failed > 0 ? `**${cellText(cell)}**` : cellText(cell))),
      ],
    ];
    return [`## ${title}`, text, rows.map((row) => `| ${row.join(' | ')} |`).join('\n')].join(
      '\n\n',
    );
  });
  return { page: 'docs/server-bugs.md', name: 'bugs', text: sections.join('\n\n') };
}
