/** `lockstep scenarios`: lists the scenarios that come with lockstep, or prints one of them. */
import { usageError } from '../base/errors.js';
import { isObject } from '../base/json.js';
import { joinLines, jsonLine, table } from '../base/text.js';
import { readInput } from '../io/input-file.js';
import { scenarioSource } from '../scenario/parse.js';
import { allNames, nearestName, packagedFile } from './packaged.js';

export interface ScenariosFlags {
  readonly json?: boolean;
}

/** The file of a scenario, or the list. Errors: usage. */
export function scenarios(name: string | undefined, { json }: ScenariosFlags): string {
  if (name !== undefined) return textOf(name);
  return json === true ? jsonLine(listed()) : renderList();
}

/** Errors: usage. */
function textOf(name: string): string {
  const names = allNames();
  if (names.includes(name)) return readInput(packagedFile(name));
  throw usageError('scenarios', name, `a scenario of lockstep${nearestName(name, names)}`);
}

function listed(): { readonly name: string; readonly title: string }[] {
  return allNames().map((name) => {
    const { raw } = scenarioSource(packagedFile(name), readInput);
    return { name, title: isObject(raw) ? String(raw['name']) : '' };
  });
}

function renderList(): string {
  const rows = table(listed().map(({ name, title }) => [name, title]));
  const hint = 'lockstep run NAME runs one; lockstep scenarios NAME prints its file.';
  return joinLines([...rows, '', hint]);
}
