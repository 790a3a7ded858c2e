/**
 * Sorts the frames of a service by the code that probably handles them. A fault at a frame of one
 * site says nothing about the others, so each site gets its own points.
 */
import { groupBy } from '../../../base/collections.js';
import { plain } from '../../../base/one-line.js';
import { matches } from '../../../verify/selection.js';
import { inputsIn, type Step, type Traffic } from '../proxy/traffic.js';
import type { FaultPoint } from './fault-point.js';

export type Source = Pick<FaultPoint, 'stream' | 'consumer' | 'subject'>;

/** Frames of one kind, at any of which a fault can be injected. */
export interface Site<S extends Step> {
  /** Its consumer, subscription or subject of a stream. */
  readonly source: Source;
  /** What a point says to find it. */
  readonly where: Source;
  readonly steps: readonly S[];
  /** The `nth` of each step. It also counts the frames of other sites that fit `where`. */
  readonly places: readonly number[];
}

export interface KnownStream {
  readonly name: string;
  readonly subjects: readonly string[];
  /** Other consumers get a new name in each trial, unless a person has chosen it. */
  readonly durables: readonly string[];
}

/** Stands for the consumers whose names do not last. No real name has a space. */
const UNNAMED = 'unnamed consumer';
/** A token that names a kind of message, or a wildcard. */
const WORD = /^(\D{2,}|v\d|[*>])$/i;
/** A NUID has 22 characters, and now and then no digit. A name has no three capitals in a row. */
const NUID = /^(?=.*[A-Z]{3})(?=.*[a-z])[a-zA-Z]{22}$/;
/** A name with a version or a number, such as `OrderPaidV2` or `s3-upload`. */
const NUMBERED = /^(?=.*[g-z].*[g-z])(?=.*[a-z]{3})[a-z$_-]*\d[a-z$_-]*$/i;
const VERSIONED = /^\D{3,}(V|[_-]v)\d$/;
/** In an object store, the next token identifies one object. */
const OF_OBJECTS = /^\$O\.[^.]+\.[MC]$/;
/** More words than this in one place of a subject may be names of things, such as customers. */
export const WORDS_MAX = 12;
/** Tests often use single letters as ids. */
const LETTERS_MAX = 4;

/** The sites of these steps, under names that are the same in the next trial. */
export function sitesIn<S extends Step>(
  steps: readonly S[],
  streams: readonly KnownStream[],
): Site<S>[] {
  return sourcesIn(steps, streams).flatMap(({ steps: own, source, where: whole }) => {
    const kinds = kindsOf(own.map((step) => ({ step, tokens: step.subject.split('.') })));
    return kinds.map(({ subject, steps: ofKind }) => {
      const where = kinds.length === 1 ? whole : { ...whole, subject };
      const members = new Set(ofKind);
      const counted = steps.filter((step) => isAt(where, step, isDurableIn(streams, step)));
      const places = counted.flatMap((step, at) => (members.has(step) ? at + 1 : []));
      return { source, where, steps: ofKind, places };
    });
  });
}

/** What a point says to find this step of these sites. */
export function placeOf<S extends Step>(
  step: S,
  sites: readonly Site<S>[],
): Source & { nth: number } {
  const { where, steps, places } = sites.find((site) => site.steps.includes(step))!;
  return { ...where, nth: places[steps.indexOf(step)]! };
}

/** Splits a site. Each step keeps its place. */
export function partsOf<S extends Step>(site: Site<S>, keyOf: (step: S) => string): Site<S>[] {
  const groups = groupBy([...site.steps.keys()], (at) => keyOf(site.steps[at]!));
  return Array.from(groups.values(), (own) => ({
    ...site,
    steps: own.map((at) => site.steps[at]!),
    places: own.map((at) => site.places[at]!),
  }));
}

/** Like the sites, but with all kinds of subject of a source together. */
export function sourcesIn<S extends Step>(
  steps: readonly S[],
  streams: readonly KnownStream[],
): Omit<Site<S>, 'places'>[] {
  const bySource = groupBy(steps, (step) => JSON.stringify(sourceOf(step, streams)));
  const sources = Array.from(bySource.values(), (own) => ({
    steps: own,
    source: sourceOf(own[0]!, streams),
  }));
  return sources.map((each) => {
    const { consumer, ...anyConsumer } = each.source;
    const isShared = sources.some(
      ({ source: other }) => other.stream === anyConsumer.stream && other.consumer !== consumer,
    );
    const where = isShared ? { ...anyConsumer, consumer: consumer ?? UNNAMED } : anyConsumer;
    return { ...each, where };
  });
}

/**
 * Whether a point counts this step.
 *
 * @param isDurable  whether the consumer of the step is
 */
export function isAt(
  { stream, consumer, subject }: Source,
  step: Step,
  isDurable: boolean,
): boolean {
  const isUnnamed = (): boolean =>
    step.consumer !== undefined && !isDurable && !isChosen(step.consumer);
  return (
    (stream === undefined || stream === step.stream) &&
    (consumer === undefined || (consumer === UNNAMED ? isUnnamed() : consumer === step.consumer)) &&
    (subject === undefined || matches(subject, step.subject))
  );
}

/** The site to which a step belongs, also in another trial; null: none of these. */
export function siteOf<S extends Step>(
  step: Step,
  sites: readonly Site<S>[],
  streams: readonly KnownStream[],
): Site<S> | null {
  const source = sourceOf(step, streams);
  const fitting = sites.filter(
    (site) => isSame(site.source, source) && matches(site.where.subject ?? '>', step.subject),
  );
  // `in.refund` comes before `in.*`, as when the kinds were made.
  const rankOf = ({ where: { subject = '' } }: Site<S>): string =>
    subject
      .split('.')
      .map((token) => Number(token === '*'))
      .join('');
  return fitting.sort((one, other) => rankOf(one).localeCompare(rankOf(other)))[0] ?? null;
}

/**
 * The same for the answers to one kind of input or publish. A few answers by themselves may look like one kind.
 *
 * @param steps  all of a service
 */
export function causeRule(
  steps: readonly Step[],
  streams: readonly KnownStream[],
): (answer: Step) => string {
  const inputs = sitesIn(inputsIn(steps), streams);
  const publishes = sitesIn(
    steps.filter(({ kind }) => kind === 'publish'),
    streams,
  );
  return (answer) => {
    const { service, kind, label, subject } = answer;
    const site =
      kind === 'publishAck' || kind === 'publish'
        ? siteOf({ service, kind, label, subject }, publishes, streams)
        : siteOf(answer, inputs, streams);
    return JSON.stringify(site?.where ?? null);
  };
}

/**
 * Tells the steps that a point counts, though they belong to another site than its own. The order of
 * two sites can differ in each trial, so the count alone does not keep them apart.
 *
 * @param steps  of the point's trigger, in the trial without a fault
 */
export function strayRule(
  where: Source,
  steps: readonly Step[],
  streams: readonly KnownStream[],
): (step: Step) => boolean {
  const sites = sitesIn(steps, streams);
  const exact = sites.filter((site) => isSame(site.where, where));
  // The point of an outage stands for a whole subscription.
  const whole = sites.filter(({ source }) => source.stream === undefined && isSame(source, where));
  const planned = exact.length > 0 ? exact : whole;
  return (step) => {
    const site = planned.length === 0 ? null : siteOf(step, sites, streams);
    return site !== null && !planned.includes(site);
  };
}

function isSame(one: Source, other: Source): boolean {
  return (
    one.stream === other.stream && one.consumer === other.consumer && one.subject === other.subject
  );
}

export function isDurableIn(
  streams: readonly KnownStream[],
  { stream, consumer = '' }: Step,
): boolean {
  return streams.some(({ name, durables }) => name === stream && durables.includes(consumer));
}

/** `orders.*.paid`, or `ORDERS` for all its messages. */
export function siteText({ stream, consumer, subject }: Source): string {
  return plain([consumer, subject ?? stream].filter(Boolean).join(': '));
}

/** The tokens with a number that these services use as names of kinds, such as `s3-upload`. Alone, each looks like an id. */
export function kindNamesOf({
  services,
  streams,
}: {
  readonly services: readonly { readonly steps: readonly Step[] }[];
  readonly streams: readonly KnownStream[];
}): Set<string> {
  const sources = services.flatMap(({ steps }) =>
    sourcesIn([...inputsIn(steps), ...steps.filter(({ kind }) => kind === 'publish')], streams),
  );
  const kinds = sources.flatMap(({ steps }) =>
    kindsOf(steps.map((step) => ({ step, tokens: step.subject.split('.') }))),
  );
  const tokens = kinds.flatMap(({ subject }) => subject.split('.'));
  return new Set(tokens.filter((token) => NUMBERED.test(token)));
}

/**
 * `orders.*.paid` for `orders.17.paid`.
 *
 * @param names  from `kindNamesOf`
 */
export function withoutIds(subject: string, names?: ReadonlySet<string>): string {
  const isName = (token: string): boolean =>
    isWord(token) || VERSIONED.test(token) || names?.has(token) === true;
  const words = subject.split('.').map((token) => (isName(token) ? token : '*'));
  // Wildcards alone would also match the service's other subjects.
  return words.every((word) => word === '*' || word === '>') ? subject : words.join('.');
}

/** Whether two subjects are of one kind in a trial. */
export function isAlike(
  one: string,
  other: string,
  { kindNames }: Pick<Traffic, 'kindNames'>,
): boolean {
  return withoutIds(one, kindNames) === withoutIds(other, kindNames);
}

/** Whether a person has chosen the name of a consumer. Clients and servers make up names of random letters. */
export function isChosen(name: string): boolean {
  // A server's name has eight characters, and now and then looks like words.
  if (name.length === 8 && /[a-z]/.test(name) && /[A-Z]/.test(name)) return false;
  return /^([A-Z][A-Z_-]+|[A-Za-z][a-z_-]+([A-Z][a-z_-]{2,})*)\d{0,2}$/.test(name);
}

function isWord(token: string): boolean {
  return WORD.test(token) && !NUID.test(token);
}

function sourceOf(step: Step, streams: readonly KnownStream[]): Source {
  const { stream, consumer = '', subject, subscription } = step;
  if (stream !== undefined)
    return isDurableIn(streams, step) || isChosen(consumer) ? { stream, consumer } : { stream };
  if (subscription !== undefined) return { subject: withoutIds(subscription) };
  const stored = streams.flatMap(({ subjects }) => subjects).find((each) => matches(each, subject));
  return { subject: stored ?? subject.replace(/\..*/, '.>') };
}

interface Tokenized<S> {
  readonly step: S;
  readonly tokens: readonly string[];
}

/** One pattern for each kind of subject, with `*` where the subjects have ids. */
function kindsOf<S>(
  all: readonly Tokenized<S>[],
  prefix: string[] = [],
): { subject: string; steps: S[] }[] {
  const at = prefix.length;
  const ended = all.filter(({ tokens }) => tokens.length === at).map(({ step }) => step);
  const longer = all.filter(({ tokens }) => tokens.length > at);
  const byToken = groupBy(longer, ({ tokens }) => tokens[at]!);
  const names = OF_OBJECTS.test(prefix.join('.')) ? new Set<string>() : namesAmong(byToken);
  const branches = groupBy(longer, ({ tokens }) => (names.has(tokens[at]!) ? tokens[at]! : '*'));
  return [
    ...(ended.length > 0 ? [{ subject: prefix.join('.'), steps: ended }] : []),
    ...[...branches].flatMap(([token, own]) => kindsOf(own, [...prefix, token])),
  ];
}

/** The tokens in one place that name a kind of message. Each is judged by itself, as far as it can be. */
function namesAmong(byToken: ReadonlyMap<string, readonly unknown[]>): Set<string> {
  const tokens = [...byToken.keys()];
  const stemOf = (token: string): string => token.replaceAll(/\d+/g, '0');
  const stems = groupBy(tokens, stemOf);
  const isNumbered = (token: string): boolean =>
    VERSIONED.test(token) || (NUMBERED.test(token) && stems.get(stemOf(token))!.length <= 2);
  const repeats = (token: string): boolean => byToken.get(token)!.length > 1;
  const mayBeName = (token: string): boolean =>
    isWord(token) ||
    isNumbered(token) ||
    (repeats(token) && /^\D$/.test(token) && tokens.length <= LETTERS_MAX);
  const idLengths = new Set(
    tokens.filter((token) => !mayBeName(token) && /\D/.test(token)).map(({ length }) => length),
  );
  // A random id may have no digit by chance.
  const names = tokens.filter(
    (token) => mayBeName(token) && (repeats(token) || !idLengths.has(token.length)),
  );
  const likely = names.length <= WORDS_MAX ? names : names.filter(repeats);
  return new Set(likely.length <= WORDS_MAX ? likely : []);
}
