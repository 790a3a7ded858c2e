/** A folder with the saved output of `nats stream info` and `nats consumer info`, in place of a cluster. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ruleError, usageError } from '../../base/errors.js';
import { objectOf, textOf, type Json } from '../../base/json.js';
import { readInput } from '../../io/input-file.js';
import { cannotRead, shownPath } from '../../io/source.js';
import { readDescription } from '../../qualify/config.js';
import type { Descriptions } from '../../qualify/live.js';

const FLAG = '--folder';
const SAVE = 'save the output of nats stream info or nats consumer info with --json';

/** Errors: usage. */
export function descriptionsIn(folder: string): Descriptions {
  const streams = new Map<string, Json>();
  const consumers: { path: string; stream: string; info: Json }[] = [];
  for (const path of filesIn(folder)) {
    const { config, info } = readDescription(FLAG, path, readInput, SAVE);
    const name = textOf(config['name']);
    if ('stream_name' in info) consumers.push({ path, stream: textOf(info['stream_name']), info });
    else if (name === '' || 'ack_policy' in config)
      throw ruleError(FLAG, `${shownPath(path)} names no stream; ${SAVE}`);
    else if (streams.has(name))
      throw ruleError(
        FLAG,
        `${shownPath(path)} describes the same stream as ${shownPath(textOf(streams.get(name)!['path']))}`,
      );
    else streams.set(name, { config, path });
  }
  const stray = consumers.find(({ stream }) => !streams.has(stream));
  if (stray !== undefined)
    throw ruleError(FLAG, `no file describes the stream of ${shownPath(stray.path)}`);
  if (streams.size === 0) throw ruleError(FLAG, `${shownPath(folder)} has no .json file; ${SAVE}`);
  return {
    streamNames: () => Promise.resolve([...streams.keys()]),
    streamInfo: (name) =>
      streams.has(name)
        ? Promise.resolve(objectOf(streams.get(name)))
        : Promise.reject(usageError('streams', name, 'a stream of the folder')),
    consumers: (name) =>
      Promise.resolve(consumers.flatMap(({ stream, info }) => (stream === name ? [info] : []))),
  };
}

function filesIn(folder: string): string[] {
  try {
    const names = readdirSync(folder).filter((name) => name.toLowerCase().endsWith('.json'));
    return names.sort().map((name) => join(folder, name));
  } catch (error) {
    throw cannotRead(FLAG, folder, error);
  }
}
