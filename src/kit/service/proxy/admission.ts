/**
 * Admits clients without credentials to the account of a test, by adding a user to their CONNECT
 * line. Other clients keep their own credentials.
 */
import { attempt } from '../../../base/errors.js';
import { objectOf, textOf, type Json } from '../../../base/json.js';

export interface User {
  readonly user: string;
  readonly pass: string;
}

const SECRETS = ['pass', 'auth_token', 'jwt', 'sig'];
const CREDENTIALS = ['user', 'nkey', ...SECRETS];

/** Adds a user to the line if it has no credentials. */
export function admit(line: string, user: User): string {
  const fields = parseConnect(line);
  // Some clients send a field that they do not use as null or as an empty text.
  if (fields === null || CREDENTIALS.some((name) => Boolean(fields[name]))) return line;
  return `CONNECT ${JSON.stringify({ ...fields, ...user })}\r\n`;
}

/** The passwords, tokens and signatures in a CONNECT line. */
export function secretsIn(line: string): string[] {
  const fields = parseConnect(line);
  return SECRETS.map((name) => textOf(fields?.[name])).filter((secret) => secret !== '');
}

function parseConnect(line: string): Json | null {
  return attempt(() => objectOf(JSON.parse(line.replace(/^CONNECT/i, ''))));
}
