/**
 * Turns a generated run into one that states its events. The message faults are recorded
 * while the run is executed. After that the links draw no message faults. Delays, writes and clocks
 * stay drawn, each by its own label, so that removing an event does not change them.
 */
import type { LinkConditions, MessageFault } from '../../scenario/sim-block.js';
import type { Scenario } from '../../scenario/schema.js';
import { CALM, statedConditions } from '../../drivers/sim/conditions.js';
import { withMessageFaults } from './events.js';
import type { WorldObservers } from '../../drivers/sim/observers.js';
import type { SeedFailure } from '../../run/seed-report.js';

/** The same run with every message fault stated, if it then fails with the same text. */
export async function explicitRun(
  drawn: Scenario,
  failure: SeedFailure,
  play: (of: Scenario, observers?: WorldObservers) => Promise<SeedFailure | null>,
): Promise<Scenario> {
  const { conditions, ...sim } = drawn.sim!;
  if (conditions === 'drawn') return drawn;
  const fates: MessageFault[] = [];
  await play(drawn, { onFate: (fate) => fates.push(fate) });
  const { peers, origin, control, ...hosts } = {
    ...CALM,
    ...(typeof conditions === 'object' && conditions),
  };
  const lossless = statedConditions({
    ...hosts,
    peers: withoutMessageFaults(peers),
    origin: withoutMessageFaults(origin),
    control: withoutMessageFaults(control),
  });
  const stated = withMessageFaults({ ...drawn, sim: { ...sim, ...lossless } }, fates);
  const again = await play(stated);
  return again?.text === failure.text ? stated : drawn;
}

/** Whether verdict and property are the same; for a fault of lockstep itself, also the text. */
export function failsAlike(failure: SeedFailure | null, expected: SeedFailure): boolean {
  if (failure === null) return false;
  const { verdict, property, text } = failure;
  if (verdict !== expected.verdict || property !== expected.property) return false;
  return verdict !== 'harness' || text === expected.text;
}

function withoutMessageFaults(link: LinkConditions): LinkConditions {
  return { ...link, lossPerMille: 0, duplicatePerMille: 0, reorderPerMille: 0, reorderMaxUs: 0 };
}
