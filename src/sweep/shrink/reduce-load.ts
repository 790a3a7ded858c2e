/**
 * Makes candidates faster to run, early on. Load and members make a candidate slow, so both are
 * reduced in large steps before any event is removed. Each step is tried under several seeds.
 */
import type { Scenario } from '../../scenario/schema.js';
import { counted, fewerReplicas, lastGapOf } from './reductions.js';
import { underSeeds } from './events.js';
import type { Attempt } from './shrinking.js';

const SEEDS = 6;
const REPLICAS_ENOUGH = 3;
const MESSAGES_ENOUGH = 100;

export async function reduceLoad(
  current: () => Scenario,
  attempt: Attempt<Scenario>,
): Promise<void> {
  for (const lighter of [withoutGaps, withFewerMessages, withFewerReplicas]) {
    while (await takes(lighter(current()), attempt));
  }
}

/** Used once few events are left: a failure may also show on calm links under other draws. */
export async function tryCalmLinks(
  current: () => Scenario,
  attempt: Attempt<Scenario>,
): Promise<void> {
  const { conditions, ...sim } = current().sim ?? {};
  if (conditions !== undefined) await takes([{ ...current(), sim }], attempt);
}

async function takes(candidates: Iterable<Scenario>, attempt: Attempt<Scenario>): Promise<boolean> {
  for (const candidate of candidates) if (await underSeeds(candidate, SEEDS, attempt)) return true;
  return false;
}

function* withoutGaps(of: Scenario): Generator<Scenario> {
  const { gaps = [], ...synthetic } = of.origin.synthetic ?? { messages: 0 };
  if (gaps.length > 0) yield { ...of, origin: { synthetic } };
}

/** Keeps at least the messages that come before the last gap. */
function* withFewerMessages(of: Scenario): Generator<Scenario> {
  const { synthetic } = of.origin;
  if (synthetic === undefined) return;
  const before = counted(synthetic.messages);
  const least = Math.max(MESSAGES_ENOUGH, lastGapOf(synthetic));
  const messages = Math.max(least, Math.floor(before / 4));
  if (messages < before) yield { ...of, origin: { synthetic: { ...synthetic, messages } } };
}

function* withFewerReplicas(of: Scenario): Generator<Scenario> {
  if (Number(of.replicas ?? REPLICAS_ENOUGH) > REPLICAS_ENOUGH) yield* fewerReplicas(of);
}
