// A Go service under node:test. Run it with: node --test worker.test.mjs
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { checkLedger, searchFaults } from 'lockstep';

const cwd = import.meta.dirname;
execFileSync('go', ['build', '-buildvcs=false', '-o', 'worker'], { cwd });

async function eachJobIsDone({ nats }) {
  const jobs = await nats.stream({ name: 'JOBS', subjects: ['jobs'], retention: 'workqueue' });
  await nats.service('./worker', { cwd, env: { RESULTS: nats.dir }, ready: 'ready' });
  await jobs.publish(Array.from({ length: 10 }, (_, job) => ({ subject: 'jobs', body: { job } })));
  await nats.settled();

  const done = readdirSync(nats.dir).map((name) => {
    return { seq: Number(name), body: readFileSync(`${nats.dir}/${name}`) };
  });
  const { verdict, lines } = await checkLedger(done, jobs, { order: 'any' });
  assert.equal(verdict, 'ok', lines.join('\n'));
}

test('each job is done', async (t) => {
  const except = ['partition', 'serverRestart', 'rollingRestart'];
  const { lines } = await searchFaults(eachJobIsDone, { except, name: t.name, signal: t.signal });
  for (const line of lines) t.diagnostic(line);
});
