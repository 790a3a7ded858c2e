/** The configuration of a test's stream, and the check of its literal keys at compile time. */
import type { DURATION_KEYS, OTHER_KEYS, WORD_KEYS } from '../../nats/jetstream/config-keys.js';
import type { Spelt, WordsAt } from '../../scenario/literal-checks.js';

/**
 * The configuration of a stream, with the server's field names, such as `max_age`. A value of this
 * type may have any key, such as one of a newer server.
 */
export type StreamConfig = Readonly<Record<string, unknown>> & {
  readonly name: string;
  readonly subjects?: readonly string[];
};

type Words = { -readonly [K in keyof typeof WORD_KEYS]: (typeof WORD_KEYS)[K][number] };
type OtherKey = (typeof DURATION_KEYS | typeof OTHER_KEYS)[number];

/** `Word` with any one character left out. */
type Shortened<Word, Before extends string = ''> = Word extends `${infer First}${infer Rest}`
  ? `${Before}${Rest}` | Shortened<Rest, `${Before}${First}`>
  : never;

type CamelCase<Word> = Word extends `${infer Head}_${infer Rest}`
  ? `${Head}${Capitalize<CamelCase<Rest>>}`
  : Word;

/** Any other unknown key or word may be that of a newer server. */
type NearMiss<Known> = Exclude<Shortened<Known> | CamelCase<Known>, Known>;

/** A literal configuration without a near miss of a key or a word. */
export type CheckedStreamConfig<C, Word> = C extends unknown ? CheckedKeys<C, Word> : never;

/** Infers the literal words of a configuration. */
export type StreamWords<Word extends string> = WordsAt<keyof Words, Word>;

type CheckedKeys<C, Word> = string extends keyof C
  ? C
  : {
      [K in keyof C]: K extends keyof Words
        ? Spelt<C[K], Extract<Word, NearMiss<Words[K]>>, Words[K]>
        : K extends NearMiss<keyof Words | OtherKey>
          ? { misspeltKey: K }
          : C[K];
    };

/**
 * Fits a caller's own type parameter, for which `CheckedStreamConfig` cannot be evaluated. Its
 * constraint has values of type `unknown`, which a literal has not.
 */
export type GenericStreamConfig<V> = Readonly<Record<string, V>> &
  (unknown extends V ? unknown : never);
