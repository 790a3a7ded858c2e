/**
 * The `sim` block of a scenario: what only the simulator does. Other drivers leave it out. Its
 * inner numbers are milliseconds (`…Ms`) or microseconds (`…Us`).
 */
import * as z from 'zod';
import { ruleError, usageError } from '../base/errors.js';
import type { Slot } from '../base/member.js';
import { parseDuration, parsePositiveDuration } from '../base/units.js';
import { duration, line, text } from './fields.js';
import { SYNC_MODES } from '../core/journal/types.js';
import { TIMING_NAMES } from './timings.js';

/** Longer than any run, so a larger number is a mistake. */
const TIME_MAX = 1e12;

export function whole(min: number, max = Number.MAX_SAFE_INTEGER): z.ZodNumber {
  const most = max === Number.MAX_SAFE_INTEGER ? '2^53-1' : String(max);
  const expected = `a whole number from ${min} to ${most}`;
  return z.number(expected).int(expected).min(min, expected).max(max, expected);
}

export const count = whole(1, 1e9);
const perMille = whole(0, 1_000);
export const timeUs = whole(0, TIME_MAX);
export const timeMs = z
  .number('milliseconds')
  .min(0, 'milliseconds from 0')
  .max(TIME_MAX, 'milliseconds up to 1e12');

export const linkSchema = z.strictObject({
  delayMinUs: timeUs.describe('the shortest delay of a message, in microseconds'),
  delayMaxUs: timeUs.describe('the longest delay of a message, in microseconds'),
  lossPerMille: perMille.describe('dropped messages per 1,000'),
  duplicatePerMille: perMille.describe('duplicated messages per 1,000'),
  reorderPerMille: perMille.describe('reordered messages per 1,000'),
  reorderMaxUs: timeUs.describe('the longest extra delay of a reordered message'),
});
/** The speed and reliability of a link. */
export type LinkConditions = Readonly<z.infer<typeof linkSchema>>;

/** Omitted values are fast and reliable. */
const conditionsSchema = z.strictObject({
  peers: linkSchema.exactOptional().describe('the links between the replicas'),
  origin: linkSchema.exactOptional().describe('the links between the replicas and the origin'),
  control: linkSchema
    .exactOptional()
    .describe('the links between the election coordinator and the replicas'),
  writeMinUs: timeUs.exactOptional().describe('the shortest disk write, in microseconds'),
  writeMaxUs: timeUs.exactOptional().describe('the longest disk write, in microseconds'),
  turnUs: timeUs.exactOptional().describe('the duration of an event-loop iteration'),
  driftPerMille: whole(0, 500).exactOptional().describe("the maximum drift of a replica's clock"),
});
/** The speed and reliability of a simulation's links, disks, clocks and hosts. */
export type Conditions = Readonly<Required<z.infer<typeof conditionsSchema>>>;

const healedSchema = conditionsSchema.omit({ turnUs: true, driftPerMille: true });
/** The links and disks under which a healed core owes progress. */
export type HealedConditions = Readonly<z.infer<typeof healedSchema>>;

export const messageFaultSchema = z.strictObject({
  link: z
    .string()
    .regex(/^(r[1-9]|origin|conductor) to (r[1-9]|origin|conductor)$/, 'a link such as r1 to r2'),
  nth: whole(1).describe('the position of the message among all messages on this link'),
  fate: z
    .enum(['lost', 'doubled', 'overtaken'])
    .describe('whether the message is dropped, duplicated or reordered'),
  byUs: timeUs.describe('extra delay of a reordered message, or of the second copy'),
});
/** The fate of a single message. With a delay of 0 a second copy keeps the order. */
export type MessageFault = Readonly<z.infer<typeof messageFaultSchema>>;

export const tuningSchema = z.strictObject({
  preVote: z.boolean().describe('whether a pre-vote precedes an election'),
  checkQuorum: z.boolean().describe('whether a leader steps down when no majority responds'),
  beatsCommits: z.boolean().exactOptional().describe('the leader announces each commit at once'),
  limits: z.strictObject({
    heartbeatTicks: count.exactOptional().describe('the heartbeat interval, in ticks of 10 ms'),
    electionTicksMin: count.exactOptional().describe('the shortest election timeout, in ticks'),
    electionTicksMax: count.exactOptional().describe('the longest election timeout, in ticks'),
    inflightAppendsMax: count.exactOptional().describe('the most appends in flight to a follower'),
    inflightBytesMax: count.exactOptional().describe('the most bytes in flight to a follower'),
    appendBytesMax: count.exactOptional().describe('the most bytes of entries in one append'),
    uncommittedBytesMax: count.exactOptional().describe('the most uncommitted bytes of a leader'),
    logEntriesMax: count.exactOptional().describe('the most entries in a log'),
    keptEntriesMax: count.exactOptional().describe('the most applied entries that a log keeps'),
    keptBytesMax: count.exactOptional().describe('the most applied bytes that a log keeps'),
    cutEntries: count.exactOptional().describe('the applied entries between two checkpoints'),
    cutBytes: count.exactOptional().describe('the applied bytes between two checkpoints'),
    batchCountMax: count.exactOptional().describe('the most commands in a batch'),
    batchBytesMax: count.exactOptional().describe('the most bytes in a batch'),
    recordBytesMax: count.exactOptional().describe('the size of the largest encoded message'),
  }),
  window: z
    .strictObject({ messages: count, bytes: count, recordBytes: count })
    .exactOptional()
    .describe('the flow-control window of the origin'),
  journal: z
    .strictObject({
      sync: z
        .enum(SYNC_MODES)
        .describe('as --sync; without always, a crash loses no completed write'),
      segmentBytes: count.exactOptional().describe('the size at which a new file begins'),
    })
    .exactOptional(),
});
/** The settings of replicas and of the origin's window that a run may change. */
export type Tuning = Readonly<z.infer<typeof tuningSchema>>;

export const loadSchema = z.strictObject({
  heldBack: whole(0, 1e9).describe(
    'messages that appear only after healing, the sentinel included',
  ),
  burst: z
    .union([z.null(), z.strictObject({ messages: count, everyMs: timeMs })])
    .describe('publishes the messages in bursts of this size, at this interval'),
  sizeMax: whole(0, 1e9).describe('bytes of the largest payload'),
  headersEvery: count.describe('one message in this many carries headers'),
  adjacent: z
    .boolean()
    .exactOptional()
    .describe(
      'deliveries lie side by side in memory, as on threads, so one batch may span several',
    ),
});
/** When messages appear and what they contain, in addition to the plan of the origin. */
export type LoadShape = Readonly<z.infer<typeof loadSchema>>;

export const foundSchema = z.strictObject({
  verdict: z
    .enum(['violated', 'stalled', 'harness', 'inconclusive', 'uncovered'])
    .describe('the verdict of the failed run'),
  property: text.describe('the name of the check that failed'),
  text: line.describe('the message of the failure'),
});
export type Found = Readonly<z.infer<typeof foundSchema>>;

const FAULT_MODELS = ['standard', 'swarm'] as const;
export type FaultModelName = (typeof FAULT_MODELS)[number];

export const simSchema = z
  .strictObject({
    conditions: z
      .union([z.enum(['calm', 'drawn']), conditionsSchema], 'calm, drawn or a mapping')
      .optional()
      .describe(
        'links, disks and clocks: fast and reliable (default), random (drawn), or these values',
      ),
    timing: z
      .enum(TIMING_NAMES)
      .optional()
      .describe('uses the timeouts of this server version, and the stallAtMost of the nats driver'),
    maxSteps: whole(1)
      .optional()
      .describe(
        'a run that takes more simulator steps is inconclusive; default: grows with the run',
      ),
    healAfter: duration
      .optional()
      .describe(
        'the length of the safety phase, in which all replicas may fail. Then the faults ' +
          'end, and the replicas in core must catch up (the liveness phase)',
      ),
    faultModel: z
      .enum(FAULT_MODELS)
      .optional()
      .describe(
        'healAfter: standard, as on every driver, or swarm, as in generated runs; default standard, ' +
          'but swarm in a file that a sweep wrote (known by its name, its first comment or found)',
      ),
    core: z
      .array(text)
      .min(1)
      .optional()
      .describe('healAfter: these replicas are healed, the others stay cut off; default all'),
    healedTo: healedSchema
      .optional()
      .describe('healAfter: links and disks after healing; default: fast and reliable'),
    restAfter: duration
      .optional()
      .describe('healAfter: the messages that load holds back come this long after healing'),
    termsAtMost: count
      .optional()
      .describe('healAfter: more new terms than this after healing are a stall'),
    tuning: tuningSchema.optional().describe('healAfter: raft checks and limits of the replicas'),
    load: loadSchema.optional().describe('healAfter: when messages appear, and their sizes'),
    fates: z
      .array(messageFaultSchema)
      .optional()
      .describe('healAfter: single messages that are dropped, duplicated or reordered'),
    found: foundSchema
      .optional()
      .describe(
        'the failure that the file was written for; replay reports if it does not reproduce',
      ),
  })
  .describe('settings of the simulator, which other drivers ignore');

type SimText = z.infer<typeof simSchema>;

/** Keys of a scenario that apply to a healed run only if they are written. */
export type OptInKey = 'stallAtMost' | 'mirror' | 'timeLimit';

/** A run that may break anything for a while, and is healed after that. */
export interface HealPlan {
  readonly afterMs: number;
  readonly faultModel: FaultModelName;
  /** Positions of the members that are healed and owe progress. The others stay cut off. */
  readonly core: readonly number[];
  /** How long after healing the held-back messages are published. */
  readonly restMs: number;
  /** Omitted conditions are calm. */
  readonly conditions?: Partial<Conditions>;
  readonly healedTo?: HealedConditions;
  readonly termsAtMost?: number;
  readonly tuning?: Tuning;
  readonly load?: LoadShape;
  /** Fates of single messages until then, on top of those that links draw. */
  readonly fates: readonly MessageFault[];
  /** The opt-in keys that the scenario has; not given: none. */
  readonly enforced?: readonly OptInKey[];
  /**
   * The scenario requires nothing to happen (`covered: []`), like every generated one. If its
   * faults leave no cluster that could finish, the run still holds on its invariants.
   */
  readonly mayBeExempt?: true;
}

const OF_HEALING = [
  'faultModel',
  'core',
  'healedTo',
  'restAfter',
  'termsAtMost',
  'tuning',
  'load',
  'fates',
] as const;

interface NamedSim {
  readonly name?: string | undefined;
  readonly sim?: SimText | undefined;
}

/** Null: the run is not healed. Errors: usage. */
export function planHeal({ name, sim }: NamedSim, slots: readonly Slot[]): HealPlan | null {
  const { healAfter, core = slots, restAfter, conditions, tuning, load, fates = [] } = sim ?? {};
  if (healAfter === undefined) {
    const [without] = OF_HEALING.filter((key) => sim?.[key] !== undefined);
    if (without !== undefined) throw ruleError(`sim.${without}`, 'it needs healAfter');
    if (typeof conditions !== 'object') return null;
    throw ruleError('sim.conditions', 'a mapping needs healAfter; without it: calm or drawn');
  }
  if (sim?.timing !== undefined) {
    throw ruleError('sim.timing', 'a run with healAfter has its constants in tuning');
  }
  core.forEach((slot, at) => {
    if (!slots.includes(slot))
      throw usageError(`sim.core[${at}]`, slot, `one of ${slots.join(', ')}`);
    if (core.indexOf(slot) < at) throw ruleError(`sim.core[${at}]`, `${slot} is there already`);
  });
  checkMessageFaults('sim', fates, slots);
  return {
    afterMs: parsePositiveDuration('sim.healAfter', healAfter),
    faultModel: faultModelOf({ name, sim }),
    core: core.map((slot) => slots.indexOf(slot)),
    restMs: restAfter === undefined ? 0 : parseDuration('sim.restAfter', restAfter),
    ...(typeof conditions === 'object' && { conditions }),
    ...(sim?.healedTo !== undefined && { healedTo: sim.healedTo }),
    ...(sim?.termsAtMost !== undefined && { termsAtMost: sim.termsAtMost }),
    ...(tuning !== undefined && { tuning }),
    ...(load !== undefined && { load }),
    fates,
  };
}

/**
 * Files that a sweep wrote without stating a model were found under `swarm`. Any one mark is enough:
 * shrinking removes `tuning` and `load`, and users delete `found` once the bug is fixed.
 */
export function faultModelOf({ name = '', sim = {} }: NamedSim): FaultModelName {
  const isGenerated = hasGeneratedName(name) || hasGeneratedKeys(sim);
  return sim.faultModel ?? (isGenerated ? 'swarm' : 'standard');
}

export function hasGeneratedName(name: string): boolean {
  return /^drawn by seed \d/.test(name);
}

export function hasGeneratedKeys(
  sim: Partial<Record<'found' | 'tuning' | 'load', unknown>>,
): boolean {
  return sim.found !== undefined || (sim.tuning !== undefined && sim.load !== undefined);
}

/** Errors: usage, if a fate names a member that does not exist. */
export function checkMessageFaults(
  where: string,
  fates: readonly MessageFault[],
  slots: readonly Slot[],
): void {
  const ends = ['origin', 'conductor', ...slots];
  fates.forEach((fate, at) => {
    if (fate.link.split(' to ').every((end) => ends.includes(end))) return;
    throw usageError(`${where}.fates[${at}].link`, fate.link, `between members of ${slots.length}`);
  });
}

/** @param heal  not given: the run is not healed, so every key applies */
export function isEnforced(key: OptInKey, heal: HealPlan | undefined): boolean {
  return heal === undefined || heal.enforced?.includes(key) === true;
}
