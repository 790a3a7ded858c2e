/**
 * Types that reject mistakes in literal faults at compile time. A value of a wide type,
 * such as `string` or `FaultText`, always passes: the schema checks it when the program runs.
 */
import type { LeadingText, LinksText, MemberText } from './faults/selections.js';
import type { AddedFaultText } from './schema.js';
import type {
  FaultKind,
  LeadingKind,
  LinkAction,
  MemberAction,
  MembershipAction,
} from './types.js';

/** The members of `Word` that are one text each: not `string`, and no pattern such as `r${string}`. */
type Literal<Word> = Word extends string
  ? Record<'', true> extends Record<Word, true>
    ? never
    : Word
  : never;

/**
 * Infers `Word` from the literal texts under these keys; no value has this type. A condition on a
 * caller's own type parameter cannot be evaluated, so `Word` must not contain one. A bare parameter
 * infers nothing here, and a template with one fails the constraint `Lowercase<string>`.
 */
export type WordsAt<Key extends string, Word extends string> = Partial<Record<Key, `${Word}`>> & {
  readonly 'for inference only': never;
};

/** `Given`, unless it is one of the `Wrong` words. The error then lists `Allowed`. */
export type Spelt<Given, Wrong, Allowed> =
  | Allowed
  | ([Wrong] extends [never] ? Given : Exclude<Given, Wrong>);

/** The keys of `T` that certainly have a value. */
type GivenKeys<T> = { [K in keyof T]-?: undefined extends T[K] ? never : K }[keyof T];

/** Targets that programs build from parts. The schema checks the parts. */
type Composed = `r${string}` | `${string}:${string}`;

type Target<K> = K extends LeadingKind
  ? LeadingText
  : K extends MemberAction['kind']
    ? MemberText
    : K extends MembershipAction['kind']
      ? MemberText | 'next' | 'down'
      : K extends LinkAction['kind']
        ? LinksText
        : unknown;

/** No value fits a second kind of fault, or an unknown key. */
type CheckedKeys<T, Word> = {
  [K in keyof T]: K extends FaultKind
    ? | undefined
      | ([GivenKeys<Pick<T, Exclude<keyof T & FaultKind, K>>>] extends [never]
          ? Spelt<T[K], Exclude<Literal<Word>, Target<K>>, Target<K> | Composed>
          : never)
    : K extends keyof AddedFaultText
      ? T[K]
      : K extends GivenKeys<T>
        ? never
        : T[K];
};

/** A fault with exactly one kind, a target that this kind can have, and no unknown key. */
export type CheckedFault<T, Word> = T extends unknown ? CheckedKind<T, Word> : never;

type CheckedKind<T, Word> = string extends keyof T
  ? T
  : [keyof T & FaultKind] extends [never]
    ? { 'a kind of fault, such as kill or stepDown': never }
    : CheckedKeys<T, Word>;

/**
 * Fits a caller's own type parameter, for which `CheckedFault` cannot be evaluated. Its constraint
 * declares `update`, from which `U` is inferred. No literal has it, since no cluster can inject it.
 */
export type GenericFault<U> = { readonly update?: U } & ([U] extends [never] ? never : unknown);
