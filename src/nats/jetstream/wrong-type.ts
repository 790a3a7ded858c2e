/** A server refuses a value of the wrong type in the words of Go's JSON decoder. */

/** The path has the names of Go types, which begin with a capital letter, among the keys. */
const GO_ERROR = /cannot unmarshal (.+) into Go struct field (\S+) of type (\S+)$/;
const GO_TYPES: readonly (readonly [RegExp, string])[] = [
  [/^int\d*$/, 'a whole number'],
  [/^uint\d*$/, 'a whole number from 0'],
  [/^bool$/, 'true or false'],
  [/^string$/, 'text'],
  [/^time\.Duration$/, 'whole nanoseconds'],
  [/^\[\]/, 'a list'],
  [/^map\[|^server\./, 'keys with values'],
];

const FOUND = new Map([
  ['string', 'text'],
  ['number', 'a number'],
  ['bool', 'true or false'],
  ['array', 'a list'],
  ['object', 'keys with values'],
]);

/** Names the key, and what to write there. Null: the server's text is about something else. */
export function wrongTypeText(description: string): string | null {
  const [, found = '', path = '', goType = ''] = GO_ERROR.exec(description) ?? [];
  const keys = path.split('.').filter((key) => /^[a-z]/.test(key) && key !== 'config');
  const [, wanted] = GO_TYPES.find(([pattern]) => pattern.test(goType)) ?? [];
  if (wanted === undefined || keys.length === 0) return null;
  const isTooLarge = /^number (\d+|[\d.]+e\+\d+)$/.test(found);
  const given = FOUND.get(found) ?? `the ${found}`;
  return `${keys.join('.')} has ${given}, and takes ${isTooLarge ? 'a smaller one' : wanted}`;
}
