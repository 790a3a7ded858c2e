import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

it("a sweep's thread loads all of the simulator at its start, so that it runs one build", () => {
  const driver = readFileSync('src/drivers/sim/driver.ts', 'utf8');
  const onDemand = Array.from(driver.matchAll(/import\('\.\/(.*?)'\)/g), ([, path]) => path!);
  const worker = readFileSync('workers/simulation.ts', 'utf8');

  expect(onDemand).not.toEqual([]);
  for (const path of onDemand) expect(worker).toContain(`import '../src/drivers/sim/${path}';`);
});
