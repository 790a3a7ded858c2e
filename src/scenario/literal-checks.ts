/**
 * Types that reject mistakes in literal faults and options at compile time. A value of a wide type,
 * such as `string` or `FaultText`, always passes: the schema checks it when the program runs.
 */
import type { LeadingText, LinksText, MemberText, SlotText } from './faults/selections.js';
import type { AddedFaultText } from './schema.js';
import type {
  FaultKind,
  LeadingKind,
  LinkAction,
  MemberAction,
  MembershipAction,
} from './types.js';

/** `Given` itself if it is a wide string or among `Allowed`. Otherwise a type that it fails. */
export type Spelt<Given, Allowed> = Given extends string
  ? string extends Given
    ? Given
    : Given extends Allowed
      ? Given
      : { expected: Allowed }
  : Given;

/** The keys of `T` that certainly have a value. */
type GivenKeys<T> = { [K in keyof T]-?: undefined extends T[K] ? never : K }[keyof T];

type OnlyKeys<T, Known> = { [K in keyof T]: K extends keyof NonNullable<Known> ? T[K] : never };

type Target<K> = K extends LeadingKind
  ? LeadingText
  : K extends MemberAction['kind']
    ? MemberText
    : K extends MembershipAction['kind']
      ? MemberText | 'next' | 'down'
      : K extends LinkAction['kind']
        ? LinksText | `${'from' | 'to'}:${SlotText}+${string}`
        : unknown;

/** No value fits a second kind of fault, or an unknown key. */
type CheckedKeys<T> = {
  [K in keyof T]: K extends FaultKind
    ? [Exclude<GivenKeys<T> & FaultKind, K>] extends [never]
      ? Spelt<T[K], Target<K>>
      : undefined
    : K extends keyof AddedFaultText
      ? K extends 'when'
        ? OnlyKeys<T[K], AddedFaultText['when']>
        : T[K]
      : K extends GivenKeys<T>
        ? never
        : T[K];
};

/** A fault with exactly one kind, a target that this kind can have, and no unknown key. */
export type CheckedFault<T> = T extends unknown ? CheckedKind<T> : never;

type CheckedKind<T> = string extends keyof T
  ? T
  : [keyof T & FaultKind] extends [never]
    ? { 'a kind of fault, such as kill or stepDown': never }
    : CheckedKeys<T>;

/**
 * Fits a caller's own type parameter, for which `CheckedFault` cannot be evaluated. Its constraint
 * declares `update`, from which `U` is inferred. No literal has it, since no cluster can inject it.
 */
export type GenericFault<U> = { readonly update?: U } & ([U] extends [never] ? never : unknown);

/** A literal number of replicas is 1, 3, 5 or 7, unless the scenario has a `sim` block. */
export type CheckedReplicas<N extends number> =
  | {
      replicas?:
        (number extends N ? N : N extends 1 | 3 | 5 | 7 ? N : 1 | 3 | 5 | 7) | string | undefined;
    }
  | { sim: object };
