/** What a search has taken for one thing, though a service may treat it as several. */
import { groupBy } from '../../../base/collections.js';
import { plain } from '../../../base/one-line.js';
import { counted, duration, listed } from '../../../base/text.js';
import { DEFAULT_DUPLICATE_WINDOW_MS } from '../../../nats/jetstream/descriptions.js';
import { HTTP, inputsIn, type Step } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import { givenUpIn } from './downstream.js';
import { furtherReplies, pathsOf, portSuffix } from './paths.js';
import { causeRule, siteOf, siteText, sitesIn, type Site } from './sites.js';
import { standbysOf } from './team-points.js';

/** It stands for the limits that all searches share, which the manual lists. */
export const ANYTHING_ELSE =
  "what no search can see (lockstep's docs/search.md#what-the-search-cannot-see)";

/** A trial ends with its test, also before a retry or a redelivery. */
export const AFTER_THE_TEST =
  'what the services do after the checks of the test (await nats.settled() before those)';

/** Most points come from the frames of the first trial. */
export const BEHIND_TLS =
  'work after a fault, and any fault that is aimed at a frame, a handler, a kind of message, a consumer or an idle reader of NATS (TLS hides them: search also without a setting such as verify_and_map, pinned_certs or certs)';

/** The gateway passes a response whole, though a service may send it in parts. */
export function streamedResponses({ services }: Baseline): string[] {
  return services
    .filter(({ steps }) => steps.some(({ isStreamed }) => isStreamed))
    .map(({ name }) => `a fault of ${name} between an HTTP status and the end of its body`);
}

/** Its service may rely on it through a restart. */
export function nearlyDurables({ streams }: Baseline): string[] {
  return streams
    .filter(({ hasNearlyDurable }) => hasNearlyDurable)
    .map(
      ({ name }) =>
        `messages of ${name} that wait for a restart, and a redelivery amid them (if its consumer is to last, set durable_name)`,
    );
}

/** A handler counts as ended with its first reply. */
export function repliesInParts({ services, streams }: Baseline): string[] {
  return services.flatMap(({ steps }) =>
    sitesIn([...furtherReplies(steps).keys()], streams).map(
      ({ where }) => `a signal between the replies to one request on ${siteText(where)}`,
    ),
  );
}

/** A stream then answers the client, and that response passes no proxy of a service. */
export function forwardedRequests({ services, streams }: Baseline): string[] {
  return services.flatMap(({ name, steps }) => {
    const forwarded = steps.filter(({ forwardsRequest }) => forwardsRequest);
    return sitesIn(forwarded, streams).map(
      ({ where }) =>
        `a lost reply to a request that ${name} passes on to ${siteText(where)}, unless a service sends it (let the test repeat a request)`,
    );
  });
}

/** A thread shares the process of the test. */
export function missingProcess({ name, isFunction = false }: KnownService): string[] {
  return isFunction
    ? [`${name} as a process (a function keeps its pid, and gets no real SIGTERM)`]
    : [];
}

/** Only after a kill does a search choose which instance gets a message. */
export function otherInstances({ name, hasSiblings, steps }: KnownService): string[] {
  const asked = inputsIn(steps).filter(({ subscription }) => subscription === HTTP);
  return [
    hasSiblings &&
      `which instance of ${name} gets a message, except after a kill, and work while one starts (search with one instance too)`,
    new Set(asked.map(({ service }) => service)).size > 1 &&
      `a repeat of an HTTP request at another instance of ${name}`,
  ].filter((text) => text !== false);
}

/** Points count the frames of all instances, and most come early. */
export function successors({ name, hasSuccessor = false }: KnownService): string[] {
  return hasSuccessor
    ? [
        `each fault at the instance of ${name} that starts later (if it is another program, give it another name)`,
      ]
    : [];
}

/** Faults aim at the instance that has a message, so none meets a standby. */
export function idleInstances({ name, instances, steps }: KnownService): string[] {
  const { size: working } = new Set(inputsIn(steps).map(({ service }) => service));
  const idle = counted(instances - working, 'instance');
  return working === 0 || working >= instances
    ? []
    : [`a signal to ${idle} of ${name} without work`];
}

/** The active instance always comes back, so its work goes on without a takeover. */
export function takeovers(service: KnownService): string[] {
  return standbysOf(service).length === 0 ? [] : [`that a standby of ${service.name} takes over`];
}

/** The watches and consumers that got no message, in words. */
export function unusedSources({ name, silentSources }: KnownService): string[] {
  const sources = [...new Set(silentSources.map(siteText))];
  return sources.length === 0 ? [] : [`messages of ${listed(sources)} (${name} got none)`];
}

/** The points and the proofs know a subscription by its subject, so one can hide that another has stopped. */
export function repeatedSubscriptions({ name, repeatedSubjects = [] }: KnownService): string[] {
  return repeatedSubjects.map(
    (subject) =>
      `each subscription of ${name} to ${plain(subject)} (it has several, which count as one)`,
  );
}

/** The servers send advisories as they see fit, so no trial can count on one. */
export function advisoryHandlers({ name, advisories = [] }: KnownService): string[] {
  return advisories.map((subject) => `a fault while ${name} handles ${plain(subject)}`);
}

/** The kinds of message of which a delivery came again without an answer, in words. */
export function unansweredDeliveries({ services, streams }: Baseline): string[] {
  return services.flatMap(({ steps }) =>
    sitesIn(inputsIn(steps), streams)
      .filter((site) => pathsOf(site, steps).some(({ isUnanswered }) => isUnanswered))
      .map(({ where }) => `each step of a delivery of ${siteText(where)} that gets no answer`),
  );
}

/** lockstep cannot follow a message through an outbox, a copy of a stream or handlers that overlap. */
export function givenUpDownstream({ services }: Baseline): string[] {
  if (!services.some(({ steps }) => steps.some(({ kind }) => kind === 'publish'))) return [];
  return services
    .filter(({ steps }) => givenUpIn(steps).some(({ sentAs }) => sentAs === undefined))
    .map(
      ({ name }) =>
        `each fault at a message whose result ${name} does not give up (search also without those that it does)`,
    );
}

/** Any window ends, but an everyday outage outlasts only one that is shorter than the default. */
export function shortWindows({ streams }: Baseline): string[] {
  return streams.flatMap(({ name, idWindowMs: ms = Infinity }) =>
    ms < DEFAULT_DUPLICATE_WINDOW_MS
      ? `an outage after a publish that outlasts the duplicate window of ${name} (${duration(ms)})`
      : [],
  );
}

/** The sites that merge subjects or consumers, in words. */
export function mergedSites({ services, streams }: Baseline): string[] {
  const sites = services.flatMap(({ steps }) =>
    [inputsIn(steps), steps.filter(({ kind }) => kind === 'publish')].flatMap((own) =>
      sitesIn(own, streams),
    ),
  );
  const answers = services.flatMap(({ steps }) => mixedAnswers(steps, streams));
  const patterns = [...new Set([...sites, ...answers].flatMap(mergedSubjects))];
  return [
    ...(patterns.length === 0
      ? []
      : [`a difference among the subjects of ${listed(patterns.map((each) => plain(each)))}`]),
    ...sites.flatMap(mergedConsumers),
  ];
}

/** The kinds of message of a service that are not among these steps, in words. */
export function kindsMissingIn(
  later: readonly Step[],
  { steps }: KnownService,
  streams: Baseline['streams'],
): string[] {
  const sites = sitesIn(inputsIn(steps), streams);
  const seen = groupBy(
    later,
    (step) => `${sites.indexOf(siteOf(step, sites, streams)!)}${portSuffix(step)}`,
  );
  return sites.flatMap(({ where, steps: own }, at) =>
    [...new Set(own.map(portSuffix))].flatMap((port) =>
      seen.has(`${at}${port}`) ? [] : `${siteText(where)}${port}`,
    ),
  );
}

/** The sites of answers to several kinds. Only a count leads a point to each of those. */
function mixedAnswers(steps: readonly Step[], streams: Baseline['streams']): Site<Step>[] {
  const causeOf = causeRule(steps, streams);
  return ['ack', 'term', 'reply', 'publishAck']
    .flatMap((answer) =>
      sitesIn(
        steps.filter(({ kind }) => kind === answer),
        streams,
      ),
    )
    .filter((site) => new Set(site.steps.map(causeOf)).size > 1);
}

/** `orders.*.paid` for `orders.17.paid` and `orders.18.paid`. The list is empty if it has one subject. */
function mergedSubjects({ steps }: Site<Step>): string[] {
  const [first = [], ...others] = [...new Set(steps.map(({ subject }) => subject))].map((subject) =>
    subject.split('.'),
  );
  const tokens = first.map((token, at) =>
    others.every((each) => each[at] === token) ? token : '*',
  );
  return others.length === 0 ? [] : [tokens.join('.')];
}

function mergedConsumers({ steps, where: { stream } }: Site<Step>): string[] {
  const own = steps.filter(({ service }) => service === steps[0]!.service);
  const isMerged = new Set(own.map(({ consumer }) => consumer)).size > 1;
  return isMerged ? [`each of the consumers of ${stream!} that have no lasting name`] : [];
}
