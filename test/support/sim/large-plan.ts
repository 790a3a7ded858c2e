/** A run with something of everything, and as many fates of messages as one could want. */
import type { Conditions, MessageFault } from '../../../src/scenario/sim-block.js';
import type { Scenario } from '../../../src/scenario/schema.js';
import { faultsIn, withMessageFaults } from '../../../src/sweep/shrink/events.js';

export const ROUGH_LINK = {
  delayMinUs: 100,
  delayMaxUs: 1_000,
  lossPerMille: 20,
  duplicatePerMille: 30,
  reorderPerMille: 50,
  reorderMaxUs: 3_000,
};
export const ROUGH: Conditions = {
  peers: ROUGH_LINK,
  origin: ROUGH_LINK,
  control: ROUGH_LINK,
  writeMinUs: 10,
  writeMaxUs: 2_000,
  turnUs: 50,
  driftPerMille: 20,
};

/** Five members, eight faults, three gaps, rough links: something of everything. */
export const LARGE = {
  ...({ version: 1, name: 'large', seed: 11, replicas: 5, election: 'both' } as const),
  timeScale: 0.05,
  origin: {
    synthetic: {
      messages: 600,
      size: 40,
      rate: 600,
      gaps: [
        { after: 0, count: 7 },
        { after: 200, count: 25_000 },
        { after: 400, count: 300 },
      ],
    },
  },
  faults: [
    { id: 'a', kill: 'r4', restartAfter: '90ms', at: '100ms' },
    { id: 'b', freeze: 'leader', for: '300ms', at: '200ms' },
    { id: 'c', partition: 'isolate:r2', between: 'origin', for: '50ms', at: '400ms' },
    { id: 'd', stepDown: 'r3', to: 'r5', at: '500ms' },
    { id: 'e', partition: 'isolate:r1', for: '250ms', at: '600ms' },
    { id: 'f', dropConsumer: 'origin', at: '700ms' },
    { id: 'g', partition: 'r2+r5/r1+r3+r4', for: '200ms', at: '800ms' },
    { id: 'h', killAll: 'all', restartAfter: '640ms', at: '900ms' },
  ],
  expect: { covered: [] },
  sim: { healAfter: '1200ms', core: ['r1', 'r3', 'r4', 'r5'], conditions: ROUGH },
} satisfies Scenario;

export const FATES: MessageFault[] = Array.from({ length: 300 }, (_, at) => {
  const link = ['r1 to r2', 'r2 to r5', 'origin to r1'][at % 3]!;
  return { link, nth: at + 1, fate: 'overtaken', byUs: 1 + at };
});

export const WITH_FATES = withMessageFaults(LARGE, FATES);

export function idsOf(of: Scenario): string {
  return faultsIn(of)
    .map(({ id }) => id)
    .join(' ');
}
