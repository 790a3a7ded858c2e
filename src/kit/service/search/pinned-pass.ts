/** What a test that passed under `nats.arm()` has left out. It is no failure, because a signal is a race. */
import { printable } from '../../../base/text.js';
import type { NatsFixture } from '../nats-fixture.js';
import { neglectText } from './idle-sources.js';
import { pointText } from './point-text.js';

/**
 * Writes a line to stderr, unless the fault made all of its situation.
 *
 * @internal
 */
export function reportUntested({ armed, parts }: NatsFixture): void {
  if (armed === null) return;
  const { miss, text, notTested: gaps } = armed.proof;
  const notTested = [
    ...gaps,
    ...armed.neglectedSources().map((name) => neglectText(name, armed.point)),
  ];
  if (miss === null && notTested.length === 0) return;
  const gap = miss === null ? `did not test ${notTested.join('; ')}` : `tested nothing: ${text}`;
  const line = parts.traffic.redactor.redact(`${pointText(armed.point)} ${gap}`);
  process.stderr.write(`lockstep: ${printable(line)}\n`);
}
