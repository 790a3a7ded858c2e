/**
 * Turns a drawn run into one that states its events. The fates of single messages are recorded
 * while the run is played. After that the links draw no fates. Delays, writes and clocks stay
 * drawn, each by its own label, so that removing an event does not change them.
 */
import type { LinkConditions, LinkFate } from '../../scenario/sim-block.js';
import type { Scenario } from '../../scenario/schema.js';
import { CALM, statedConditions } from '../../drivers/sim/conditions.js';
import { withFates } from './events.js';
import type { Taps } from '../../drivers/sim/observers.js';
import type { SeedFailure } from '../../run/seed-report.js';

/** The same run with every fate stated, if it then fails with the same text. */
export async function explicitRun(
  drawn: Scenario,
  failure: SeedFailure,
  play: (of: Scenario, taps?: Taps) => Promise<SeedFailure | null>,
): Promise<Scenario> {
  const { conditions, ...sim } = drawn.sim!;
  if (conditions === 'drawn') return drawn;
  const fates: LinkFate[] = [];
  await play(drawn, { onFate: (fate) => fates.push(fate) });
  const { peers, origin, control, ...hosts } = {
    ...CALM,
    ...(typeof conditions === 'object' && conditions),
  };
  const lossless = statedConditions({
    ...hosts,
    peers: withoutFates(peers),
    origin: withoutFates(origin),
    control: withoutFates(control),
  });
  const stated = withFates({ ...drawn, sim: { ...sim, ...lossless } }, fates);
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

function withoutFates(link: LinkConditions): LinkConditions {
  return { ...link, lossPerMille: 0, duplicatePerMille: 0, reorderPerMille: 0, reorderMaxUs: 0 };
}
