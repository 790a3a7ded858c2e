/** Describes a generated run for people: its settings and a list of its faults. */
import type { Conditions, LinkConditions } from '../scenario/sim-block.js';
import {
  HEARTBEAT_TICKS,
  ELECTION_TICKS_MAX,
  ELECTION_TICKS_MIN,
  TICK_MS,
} from '../base/limits.js';
import { counted, grouped, table } from '../base/text.js';
import { selectionText, targetWord } from '../scenario/faults/links.js';
import type { FaultPlan, StateTrigger } from '../scenario/types.js';
import { CALM } from '../drivers/sim/conditions.js';
import type { HealedPlan } from '../drivers/sim/healed/plan.js';

/** Returns lines without line ends. */
export function describeDrawn(plan: HealedPlan): string[] {
  const { seed, replicas, heal } = plan;
  const { core } = heal;
  const conditions = { ...CALM, ...heal.conditions };
  const inCore = core.length === replicas ? 'all healed' : `healed ${core.map(slotAt).join(' ')}`;
  const after = plan.beyondQuorum ? 'beyond quorum, never healed' : inCore;
  const rows: [string, string][] = [
    ['cluster', `${counted(replicas, 'replica')}, elected by ${plan.election}; ${after}`],
    ['time', `${heal.afterMs} ms of faults; the mirror's constants times ${plan.timeScale}`],
    ['origin', originText(plan)],
    ['gaps', gapsText(plan)],
    ['raft', raftText(plan)],
    ['bounds', boundsText(plan)],
    ['peers', linkText(conditions.peers)],
    ['to origin', linkText(conditions.origin)],
    ['to conductor', linkText(conditions.control)],
    ['hosts', hostsText(conditions)],
  ];
  return [
    `seed ${seed}`,
    ...rowsOf(rows),
    ...(plan.faults.length === 0 ? ['  no faults'] : rowsOf(plan.faults.map(faultRow))),
  ];
}

function originText({ origin, heal: { load, restMs } }: HealedPlan): string {
  const { messages, size, rate } = origin;
  const sizes = load === undefined || load.sizeMax === size ? size : `${size} to ${load.sizeMax}`;
  const burst = load?.burst ?? null;
  const paced = rate === null ? 'at once' : `${grouped(rate)} a second`;
  const shape =
    burst === null ? paced : `${grouped(burst.messages)} at a time every ${burst.everyMs} ms`;
  const held =
    load === undefined
      ? ''
      : `, headers on 1 of ${grouped(load.headersEvery)}; ` +
        `the last ${load.heldBack} come ${restMs} ms after healing`;
  return `${counted(messages, 'message')} of ${sizes} bytes, ${shape}${held}`;
}

function gapsText({ origin, skip }: HealedPlan): string {
  const gaps = origin.kind === 'synthetic' ? origin.gaps : [];
  if (gaps.length === 0) return 'none';
  const texts = gaps.map((gap) => `${grouped(gap.count)} after message ${grouped(gap.after)}`);
  return `${texts.join(', ')}; skipped by ${skip}`;
}

function raftText({ heal: { tuning } }: HealedPlan): string {
  const {
    electionTicksMin: least = ELECTION_TICKS_MIN,
    electionTicksMax: most = ELECTION_TICKS_MAX,
    heartbeatTicks: beat = HEARTBEAT_TICKS,
  } = tuning?.limits ?? {};
  const { preVote = true, checkQuorum = true } = tuning ?? {};
  const onOff = (on: boolean): string => (on ? 'on' : 'off');
  return (
    `election ${least * TICK_MS} to ${most * TICK_MS} ms, heartbeat ${beat * TICK_MS} ms, ` +
    `pre-vote ${onOff(preVote)}, check-quorum ${onOff(checkQuorum)}`
  );
}

function boundsText({ heal: { tuning } }: HealedPlan): string {
  const window = tuning?.window;
  const texts = Object.entries(tuning?.limits ?? {})
    .filter(([name]) => !name.includes('Ticks'))
    .map(([name, value]) => `${name} ${grouped(value)}`);
  if (window !== undefined) {
    texts.push(`window ${grouped(window.messages)} messages, ${grouped(window.bytes)} bytes`);
  }
  return texts.length === 0 ? 'as usual' : texts.join(', ');
}

function linkText(link: LinkConditions): string {
  const { delayMinUs, delayMaxUs, lossPerMille, duplicatePerMille } = link;
  const { reorderPerMille, reorderMaxUs } = link;
  const fates = [
    ...(lossPerMille === 0 ? [] : [`${lossPerMille} of 1,000 lost`]),
    ...(duplicatePerMille === 0 ? [] : [`${duplicatePerMille} doubled`]),
    ...(reorderPerMille === 0
      ? []
      : [`${reorderPerMille} reordered by up to ${reorderMaxUs / 1_000} ms`]),
  ];
  const delay = `${delayMinUs / 1_000} to ${delayMaxUs / 1_000} ms`;
  return [delay, ...(fates.length === 0 ? ['nothing lost'] : fates)].join(', ');
}

function hostsText({ writeMinUs, writeMaxUs, turnUs, driftPerMille }: Conditions): string {
  return (
    `writes ${writeMinUs / 1_000} to ${writeMaxUs / 1_000} ms, turns ${turnUs / 1_000} ms, ` +
    `clocks off by up to ${driftPerMille} of 1,000`
  );
}

function faultRow({ id, action, target, trigger }: FaultPlan): string[] {
  const { kind, ...parameters } = action;
  const texts = Object.entries(parameters).map(([name, value]) =>
    name === 'links' ? '' : `${name} ${typeof value === 'object' ? JSON.stringify(value) : value}`,
  );
  const struck = 'links' in action ? selectionText(action.links) : '';
  const on = target === null ? struck : targetWord(target);
  const [at, moment] = triggerTexts(trigger);
  return [id, at, on, kind, texts.filter((text) => text !== '').join(', '), moment];
}

function triggerTexts(trigger: FaultPlan['trigger']): [at: string, moment: string] {
  switch (trigger.kind) {
    case 'time':
      return [`${trigger.atMs} ms`, ''];
    case 'after':
      return [`${trigger.delayMs} ms`, `after ${trigger.fault}`];
    case 'state':
      return [`${trigger.fromMs ?? 0} ms`, stateWords(trigger.state)];
  }
}

function stateWords(state: StateTrigger): string {
  return state.kind === 'moment' ? `when ${state.moment}` : `when ${state.kind}`;
}

/** The run as `--json` prints it: flat, with the names of the first release. */
export function drawnJson({ heal, ...plan }: HealedPlan): object {
  const { afterMs: safetyMs, restMs: sentinelAfterMs, ...rest } = heal;
  const conditions = { ...CALM, ...heal.conditions };
  const faults = plan.faults.map(faultJson);
  return { ...plan, ...rest, faults, conditions, safetyMs, sentinelAfterMs };
}

/** A fault with its earliest time, its moment, and the leader or a position as its target. */
function faultJson(fault: FaultPlan): object {
  const { target, trigger } = fault;
  const atMs =
    trigger.kind === 'time' ? trigger.atMs : trigger.kind === 'state' ? trigger.fromMs : 0;
  const isMoment = trigger.kind === 'state' && trigger.state.kind === 'moment';
  return {
    ...fault,
    atMs: atMs ?? 0,
    ...(isMoment && { when: trigger.state.moment }),
    target: target?.kind === 'slot' ? Number(target.slot.slice(1)) - 1 : (target?.kind ?? null),
  };
}

function slotAt(position: number): string {
  return `r${position + 1}`;
}

function rowsOf(rows: readonly (readonly string[])[]): string[] {
  return table(rows).map((line) => `  ${line}`);
}
