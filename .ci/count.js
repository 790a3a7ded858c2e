/**
 * Reads JSON reports of vitest and prints "PASSED FAILED". Suites that are played in parts name a
 * test in several reports: it has to pass in one of them, and to fail in none. Tests that every
 * part skipped, and files that broke before or beside their tests, are failures here; each of them
 * is named on stderr.
 */
import { readFileSync } from 'node:fs';

const paths = process.argv.slice(2);
const reports = paths.map((path) => JSON.parse(readFileSync(path, 'utf8')));
/** Keyed by position: titles can repeat, and some contain a temporary folder. */
const tests = new Map();
let broken = 0;

for (const [at, { testResults }] of reports.entries()) {
  // A report that saw nothing must not look like one where nothing failed.
  if (testResults.every(({ assertionResults }) => assertionResults.length === 0)) {
    broken++;
    console.error(`broken: ${paths[at]} has no tests`);
  }
  for (const { name, status, message, assertionResults } of testResults) {
    if (status !== 'passed' && assertionResults.every((test) => test.status !== 'failed')) {
      broken++;
      console.error(`broken: ${name}: ${message}`);
    }
    for (const [place, { fullName, status }] of assertionResults.entries()) {
      const key = `${name}:${place}`;
      const { found = [] } = tests.get(key) ?? {};
      tests.set(key, { title: `${name}: ${fullName}`, found: [...found, status] });
    }
  }
}

let lost = 0;
for (const { title, found } of tests.values()) {
  const wrong = found.find((status) => status !== 'passed' && status !== 'skipped');
  if (wrong === undefined && found.includes('passed')) continue;
  lost++;
  console.error(`${wrong ?? 'skipped'}: ${title}`);
}
console.log(`${tests.size - lost} ${lost + broken}`);
