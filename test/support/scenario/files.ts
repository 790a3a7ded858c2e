/** Input files for commands, removed after the test that wrote them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Scenario } from '../../../src/index.js';

export function jsonFile(value: unknown): string {
  const folder = mkdtempSync(join(tmpdir(), 'lockstep-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'input.json');
  writeFileSync(path, JSON.stringify(value));
  return path;
}

/** By default, three replicas mirror 20 messages in one second. */
export function scenarioPath(fields: Partial<Scenario> = {}): string {
  const origin = { synthetic: { messages: 20, rate: 20 } };
  return jsonFile({ version: 1, name: 'a test', origin, ...fields });
}
