/** Draws a cluster of streams from a seed. Every second target gets a damage. */
import type { Json } from '../../../src/base/json.js';
import { createPrng, type Prng } from '../../../src/base/prng.js';
import type { StreamConfig } from '../../../src/qualify/config.js';
import type { ExplicitScenario } from '../../../src/qualify/plan.js';
import type { StreamFault } from '../../../src/qualify/schema.js';
import { DAMAGES, type Damage } from './damage.js';

const DURATION = '12s';
const DAMAGE_AT_MS = { min: 1_000, max: 7_000 };
const NS_PER_SECOND = 1e9;

export interface Target {
  readonly name: string;
  /** A mirror of the same messages with the same limits, which gets no damage. */
  readonly twin: string;
  /** One of the subjects that it stores. */
  readonly subject: string;
  readonly damage: Damage | null;
}

export interface Drawn {
  readonly scenario: ExplicitScenario;
  readonly targets: readonly Target[];
}

/** Most of them act within a run. */
const LIMITS: readonly ((prng: Prng) => Json)[] = [
  (prng) => ({ max_msgs: prng.between('messages', 5, 150) }),
  (prng) => ({ max_bytes: prng.between('bytes', 5_000, 60_000) }),
  (prng) => ({ max_msgs_per_subject: prng.pick('per subject', [1, 1, 5, 20, 64]) }),
  (prng) => ({ max_age: prng.pick('age', [4, 6, 10, 31_536_000]) * NS_PER_SECOND }),
];

const FULL = { max_msgs: 20, discard: 'new' };

const FAULTS: readonly ((prng: Prng) => StreamFault[])[] = [
  () => [],
  (prng) => [{ stop: 'any', at: timeOf(prng), restartAfter: '500ms' }],
  (prng) => [{ kill: 'any', at: timeOf(prng), restartAfter: '500ms' }],
  (prng) => [{ freeze: 'any', at: timeOf(prng), for: '1s' }],
];

export function drawCluster(seed: number, size: number): Drawn {
  const prng = createPrng(seed).fork('generated streams');
  const servers = prng.pick('servers', [1, 3]);
  const faults = prng.pick('faults', FAULTS)(prng);
  const restarts = faults.some((fault) => 'restartAfter' in fault);
  const families = Array.from({ length: size }, (_, at) =>
    drawFamily(prng.fork(String(at)), at, servers, restarts),
  );
  const streams = families.flatMap((family) => family.streams);
  const name = `generated damage, seed ${seed}`;
  return {
    scenario: { version: 1, name, seed, servers, duration: DURATION, streams, faults },
    targets: families.map(({ target }) => target),
  };
}

function drawFamily(
  prng: Prng,
  at: number,
  servers: number,
  restarts: boolean,
): { streams: ExplicitScenario['streams']; target: Target } {
  const [origin, twin] = [`S${at}`, `TWIN${at}`];
  const kind = (): Json => {
    const replicas = prng.pick('replicas', [1, servers]);
    const isInMemory = prng.chance('memory', 1, 4) && (replicas > 1 || !restarts);
    const isCompressed = !isInMemory && prng.chance('compressed', 1, 5);
    return {
      num_replicas: replicas,
      ...(isInMemory && { storage: 'memory' }),
      ...(isCompressed && { compression: 's2' }),
    };
  };
  const publish = {
    rate: prng.pick('rate', [5, 10, 25]),
    size: prng.pick('sizes', [[16], [128], [16, 200, 2_000]]),
  };
  const isMirror = prng.chance('mirror', 1, 2);
  const limits = limitsOf(prng);
  const own = { name: origin, subjects: [`${origin}.*`], ...kind() };
  const filter = isMirror && prng.chance('filter', 1, 2) && { filter_subject: `${origin}.a` };
  const mirror = { name: origin, ...filter };
  const name = isMirror ? `M${at}` : origin;
  const config: StreamConfig = isMirror
    ? { name, mirror, ...kind(), ...limits }
    : { ...own, ...limits };
  // A stream that refuses new messages removes none for want of room.
  const refuses = !isMirror && prng.chance('discard new', 1, 5);
  const unbounded = refuses && { max_msgs: -1, max_bytes: -1 };
  const twinConfig = { name: twin, mirror, ...limits, ...unbounded, num_replicas: 1 };
  const isTwinInMemory = config['storage'] === 'memory' && !restarts;
  // A full origin would leave little to damage in its mirror.
  const full = at % 2 === 1 && prng.fork('origin').chance('full', 1, 4) && FULL;
  const streams = [
    ...(isMirror ? [{ config: { ...own, ...limitsOf(prng), ...full }, publish }] : []),
    { config: { ...config, ...(refuses && { discard: 'new' }) }, ...(!isMirror && { publish }) },
    ...(at % 2 === 0
      ? [{ config: { ...twinConfig, ...(isTwinInMemory && { storage: 'memory' }) } }]
      : []),
  ];
  const kinds = DAMAGES.filter((each) => !isMirror || !['foreign', 'duplicate'].includes(each));
  const damage = {
    kind: prng.pick('damage', kinds),
    atMs: prng.between('damage at', DAMAGE_AT_MS.min, DAMAGE_AT_MS.max),
    position:
      prng.pick('position', [0, 100, ...[1, 2, 3].map(() => prng.below('within', 101))]) / 100,
    length: prng.between('length', 2, 10),
  };
  const subject = `${origin}.a`;
  return { streams, target: { name, twin, subject, damage: at % 2 === 0 ? damage : null } };
}

function limitsOf(prng: Prng): Json {
  const count = prng.pick('limits', [0, 1, 1, 1, 2, 2]);
  const drawn = Array.from({ length: count }, () => prng.pick('limit', LIMITS)(prng));
  return Object.fromEntries(drawn.flatMap((limit) => Object.entries(limit)));
}

function timeOf(prng: Prng): string {
  return `${prng.between('fault at', DAMAGE_AT_MS.min, DAMAGE_AT_MS.max)}ms`;
}
