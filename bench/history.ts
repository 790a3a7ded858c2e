/**
 * Prints the CPU time of a linearizability check: `node dist/bench/history.js`. The first seed
 * includes the time that V8 needs to compile the checker.
 */
import { checkRegister } from '../src/kit/history/register.js';
import { generateHistory } from './generated-history.js';

const WORKLOAD = { operations: 10_000, clients: 5, percentUnanswered: 1 };
const SEEDS = 10;

console.log(WORKLOAD);
for (let seed = 1; seed <= SEEDS; seed++) {
  const history = generateHistory(seed, WORKLOAD);
  const before = process.cpuUsage();
  const { verdict } = checkRegister(history);
  const { user, system } = process.cpuUsage(before);
  console.log(`seed ${seed}: ${verdict}, ${Math.round((user + system) / 1_000)} ms of CPU`);
  if (verdict !== 'ok') process.exitCode = 1;
}
