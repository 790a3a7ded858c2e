/**
 * Which of the origin's subjects a mirror selects, and how it renames them. Literal tokens, `$1`
 * and `{{wildcard(1)}}` are supported. If a transform uses another function, subjects are not
 * compared, and the report says so. Upstream: subject_transform.go.
 */
import { subjectOf } from '../nats/jetstream/batches.js';
import type { StoredMessage } from '../core/stream/types.js';
import type { MirrorSource, SubjectTransform } from './stream-facts.js';

/** Whether a subject matches a pattern with wildcards. */
export function matches(pattern: string, subject: string): boolean {
  return wildcards(pattern, subject) !== null;
}

/** The tokens matched by each `*`, in order; null: no match. */
function wildcards(pattern: string, subject: string): string[] | null {
  const wanted = pattern.split('.');
  const tokens = subject.split('.');
  const found: string[] = [];
  for (const [at, want] of wanted.entries()) {
    const token = tokens[at];
    if (token === undefined) return null;
    if (want === '>') return at === wanted.length - 1 ? found : null;
    if (want === '*') found.push(token);
    else if (want !== token) return null;
  }
  return wanted.length === tokens.length ? found : null;
}

export class Selection {
  readonly #filters: readonly string[];
  readonly #transforms: readonly SubjectTransform[];
  /** Applied to the subjects after `#transforms`. A subject that does not match stays as it is. */
  readonly #stored: SubjectTransform | null;

  /** @param mirror  null: the stream is no longer a mirror, so it selects and renames nothing */
  constructor(mirror: Pick<MirrorSource, 'filters' | 'transforms' | 'stored'> | null) {
    this.#filters = mirror?.filters ?? [];
    this.#transforms = mirror?.transforms ?? [];
    this.#stored = mirror?.stored ?? null;
  }

  /** The subjects that a reader has to select; empty: all. */
  get subjects(): string[] {
    const sources = this.#transforms.map(({ src }) => src);
    const selected = this.#filters.length > 0 ? this.#filters : sources;
    return selected.includes('>') ? [] : [...selected];
  }

  get isAll(): boolean {
    return this.subjects.length === 0;
  }

  /** Whether the mirror keeps every subject as it is. */
  get keepsSubjects(): boolean {
    return this.#rewriting.every(({ dest }) => dest === '');
  }

  selects(subject: string): boolean {
    const { subjects } = this;
    return subjects.length === 0 || subjects.some((pattern) => matches(pattern, subject));
  }

  /** The origin's message, if the mirror selects it. */
  selected(message: StoredMessage | null): StoredMessage | null {
    return message !== null && this.selects(subjectOf(message)) ? message : null;
  }

  /** The subject in the mirror; null: the transform uses an unsupported function. */
  rewritten(subject: string): string | null {
    const taken = transformed(subject, this.#ofSubject(subject));
    const stored = this.#stored;
    if (taken === null || stored === null || !matches(stored.src, taken)) return taken;
    return transformed(taken, stored);
  }

  /** The same in bytes. Without transforms it returns the input. */
  rewrittenBytes(subject: Uint8Array): Uint8Array | null {
    if (this.keepsSubjects) return subject;
    const rewritten = this.rewritten(Buffer.from(subject).toString());
    return rewritten === null ? null : Buffer.from(rewritten);
  }

  /** Whether `rewritten` works for all subjects. */
  get isUnderstood(): boolean {
    return this.#rewriting.every(({ dest }) => dest.split('.').every(isUnderstood));
  }

  get #rewriting(): readonly SubjectTransform[] {
    return this.#stored === null ? this.#transforms : [...this.#transforms, this.#stored];
  }

  #ofSubject(subject: string): SubjectTransform | undefined {
    return this.#transforms.find(({ src }) => matches(src, subject));
  }
}

/** Applies a transform to a subject that matches it; null: it uses an unsupported function. */
function transformed(subject: string, transform: SubjectTransform | undefined): string | null {
  if (transform === undefined || transform.dest === '') return subject;
  const { src, dest } = transform;
  return rewrite(dest, wildcards(src, subject) ?? [], restOf(src, subject));
}

const WILDCARD = /^(?:\$(\d+)|\{\{\s*wildcard\s*\(\s*(\d+)\s*\)\s*\}\})$/i;

/** A token that starts with `$` but is not a number is literal. */
function isUnderstood(token: string): boolean {
  return WILDCARD.test(token) || !token.includes('{{');
}

function rewrite(dest: string, found: readonly string[], rest: string): string | null {
  const tokens: string[] = [];
  for (const token of dest.split('.')) {
    const number = WILDCARD.exec(token);
    if (token === '>') tokens.push(rest);
    else if (number !== null) tokens.push(found[Number(number[1] ?? number[2]) - 1] ?? token);
    else if (isUnderstood(token)) tokens.push(token);
    else return null;
  }
  return tokens.join('.');
}

/** The tokens matched by a final `>`. */
function restOf(src: string, subject: string): string {
  const tokens = src.split('.');
  const rest = subject.split('.').slice(tokens.length - 1);
  return tokens.at(-1) === '>' ? rest.join('.') : '';
}
