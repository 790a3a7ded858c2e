/** Finds the fault model of a file that a sweep wrote without stating it. */
import { isObject, objectOf, textOf } from '../base/json.js';
import { hasGeneratedKeys, hasGeneratedName } from './sim-block.js';

export type OnNote = (text: string) => void;

/** The comment above a healed scenario that a sweep shrank. It may be the only mark that is left. */
const SHRUNK_HEADER = /^# shrunk from \d+ faults and fates /m;

/** A name or a comment is easily changed, and the run changes with it. So such a guess is reported. */
export function withGuessedModel(raw: unknown, text: string, onNote: OnNote): unknown {
  if (!isObject(raw)) return raw;
  const sim = objectOf(raw['sim']);
  if (!('healAfter' in sim) || 'faultModel' in sim || hasGeneratedKeys(sim)) return raw;
  const isNamed = hasGeneratedName(textOf(raw['name']));
  if (!isNamed && !SHRUNK_HEADER.test(text)) return raw;
  const mark = isNamed ? 'its name' : 'its first comment';
  onNote(`the fault model swarm was guessed from ${mark}; write faultModel: swarm under sim`);
  return { ...raw, sim: { faultModel: 'swarm', ...sim } };
}
