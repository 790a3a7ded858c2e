/**
 * Locations of credentials, as natscli's flags and contexts write them: PATH, file://PATH,
 * env://NAME or data:;base64,TEXT. Variables and inline text are read at once, files when a
 * connection is made. Source: jsm.go 0.5.1, natscontext: credentials.go, resolver_*.go.
 */
import { join } from 'node:path';
import { ruleError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { Secret } from '../../base/secret.js';
import { holdsSecret } from './options.js';
import { readInput } from '../../io/input-file.js';
import { readText } from '../../io/source.js';
import { accountHome, variable, type Environment } from '../../io/environment.js';

/** A user's text, and the name that errors use for it, such as NATS_CREDS. */
export interface Written {
  readonly what: string;
  readonly text: string;
}

export type Located =
  | { readonly kind: 'file'; readonly what: string; readonly path: string }
  | { readonly kind: 'text'; readonly what: string; readonly text: Secret };

/**
 * The meaning of text without a scheme. `path`: a path; `word`: the credential itself; `shape`: the
 * credential itself if it looks like one, else a path.
 */
export type Bare = 'path' | 'word' | 'shape';

/** Schemes that need another program, and what to do instead. */
const PROGRAMS: Readonly<Record<string, string>> = {
  op:
    'the 1Password CLI, which lockstep does not run: put what `op read` prints into a variable, ' +
    'and name it as env://NAME',
  nsc: 'nsc, which lockstep does not run: name the file that `nsc generate creds` writes',
};
const KNOWN = /^(file|env|data|op|nsc):/i;
const FOREIGN = /^[a-z][a-z\d+.-]+:\/\//i;
/** Errors for text that looks like a credential, or like part of one, where none is accepted. */
const EXPECTED = {
  path: 'a credential itself is not taken here: name a file, file://PATH or env://NAME',
  shape: 'not a whole one, and no file, file://PATH or env://NAME',
};
/** A JWT, and the seed of an nkey. */
const ITSELF = /^(eyJ[\w-]*\.[\w-]+\.[\w-]+|S[A-Z2-7]{57})$/;

/** Errors: usage, with the name of the text and never a possible secret. */
export function locate({ what, text }: Written, bare: Bare, env: Environment): Located {
  const scheme = KNOWN.exec(text)?.[1]?.toLowerCase();
  if (scheme === 'file') return { kind: 'file', what, path: pathOf({ what, text }, env) };
  if (scheme === 'env') return inlineOf(what, valueOf(what, text, env), bare);
  if (scheme === 'data') return inlineOf(what, decodedOf(what, text), bare);
  if (scheme !== undefined) throw ruleError(what, `${scheme}:// needs ${PROGRAMS[scheme]!}`);
  if (bare === 'word') return { kind: 'text', what, text: new Secret(text) };
  if (bare === 'shape' && ITSELF.test(text.trim())) return inlineOf(what, text, bare);
  if (holdsSecret(text) && !text.includes('/')) throw ruleError(what, EXPECTED[bare]);
  return { kind: 'file', what, path: pathOf({ what, text }, env) };
}

/** Resolves PATH or file://PATH, with ~ and $NAME in it. Errors: usage, for another scheme. */
export function pathOf({ what, text }: Written, env: Environment): string {
  const path = text.replace(/^file:\/\//i, '');
  if (path === text && (KNOWN.test(text) || FOREIGN.test(text))) {
    throw ruleError(
      what,
      `${text.slice(0, text.indexOf(':'))}: is not taken here, only PATH or file://PATH`,
    );
  }
  const name = /\$(?:\{(\w+)\}|([A-Za-z_]\w*))/g;
  const expanded = path.replace(name, (_, braced?: string, open?: string) => {
    return variable(env, braced ?? open ?? '') ?? '';
  });
  if (expanded !== '~' && !expanded.startsWith('~/')) return expanded;
  return join(accountHome(), expanded.slice(1));
}

/** Errors: usage, with the name of the file. */
export function contentOf(located: Located): string {
  if (located.kind === 'text') return located.text.reveal();
  return readText(located.what, located.path, readInput);
}

/** The content of a single line, without its line end. */
export function wordOf(located: Located): string {
  const content = contentOf(located);
  return located.kind === 'file' ? withoutEnd(content) : content;
}

/** The name to show in errors: the file, or the name of the text. */
export function shownOf(located: Located): string {
  return located.kind === 'file' ? plain(located.path) : located.what;
}

function inlineOf(what: string, text: string, bare: Bare): Located {
  return { kind: 'text', what, text: new Secret(bare === 'path' ? text : withoutEnd(text)) };
}

function valueOf(what: string, text: string, env: Environment): string {
  const name = /^env:\/\/([^=\0]+)$/i.exec(text)?.[1];
  if (name === undefined) throw ruleError(what, 'a variable is written as env://NAME');
  const value = variable(env, name);
  if (value !== undefined) return value;
  throw ruleError(what, `env://${plain(name)}: the variable is not set`);
}

/** Strict: a lenient decoder would accept a typo that the server refuses only much later. */
function decodedOf(what: string, text: string): string {
  const match = /^data:([^,]*),([^]*)$/i.exec(text);
  const words = (match?.[1] ?? '').split(';').map((word) => word.trim());
  const payload = (match?.[2] ?? '').replace(/[\r\n]/g, '');
  const isWhole = payload.length % 4 === 0 && /^[A-Za-z\d+/]+={0,2}$/.test(payload);
  if (words.includes('base64') && isWhole) return Buffer.from(payload, 'base64').toString();
  throw ruleError(what, 'data: is not data:;base64, and text in base64');
}

function withoutEnd(text: string): string {
  return text.replace(/[\r\n]+$/, '');
}
