/** Lists the requests of a verification and the permissions that it needs. */
import { FLOW_SUBJECTS } from '../nats/jetstream/access.js';
import type { Depth } from './result.js';
import { SAMPLE_LENGTH, SAMPLE_RANGES, SPOT_READS } from './sampling.js';
import { openSides, type SidesGiven } from './resolve-streams.js';

/** The subject that `--sys-context` uses, in the system account. */
export const SYSTEM_SUBJECT = '$SYS.REQ.SERVER.PING.JSZ';

/**
 * Returns the lines of a dry run. It requests both descriptions and nothing else. Errors: usage.
 */
export async function dryRun(
  given: SidesGiven & { readonly depth: Depth; readonly bytesPerSecond: number | null },
): Promise<string[]> {
  const { sides, facts } = await openSides(given);
  await using _ = sides;
  const { origin, mirror } = facts;
  const [from, to] = [sides.origin.access, sides.mirror.access].map(
    ({ settings }) => settings.apiPrefix,
  );
  const always = [
    `4 x ${to}.STREAM.INFO.${mirror.name}`,
    `4 x ${from}.STREAM.INFO.${origin.name}`,
    `1 x ${from}.CONSUMER.CREATE.${origin.name} and its deletion, to see what is pending`,
  ];
  if (given.depth === 'full') {
    const bytes = origin.state.bytes + mirror.state.bytes;
    const rate = given.bytesPerSecond;
    const time = rate === null ? '' : `, ${Math.ceil(bytes / 2 / rate)} s at that rate`;
    return [
      ...always,
      `1 x ${from}.CONSUMER.CREATE.${origin.name} and its deletion, to read it`,
      `1 x ${to}.CONSUMER.CREATE.${mirror.name} and its deletion, to read it`,
      `about ${bytes} bytes to be read of both together${time}`,
    ];
  }
  const drawn = given.depth === 'state' ? SPOT_READS : SAMPLE_RANGES * SAMPLE_LENGTH;
  const most = Math.min(drawn, Math.max(origin.state.last_seq, mirror.state.last_seq));
  return [
    ...always,
    `${most} x ${from}.STREAM.MSG.GET.${origin.name}`,
    `${most} x ${to}.STREAM.MSG.GET.${mirror.name}`,
  ];
}

/**
 * Returns lines with the minimum permissions of a user for the stream and its origin.
 *
 * @param withOrigin  false: only the stream's replicas are compared
 * @param withSystem  true: a user of the system account asks every server
 */
export function permissions(
  stream: string,
  origin: string | null,
  withOrigin: boolean,
  withSystem: boolean,
  prefixes: { readonly mirror: string; readonly origin: string; readonly inbox: string },
): string[] {
  const of = (prefix: string, name: string): string[] => [
    `${prefix}.STREAM.INFO.${name}`,
    `${prefix}.STREAM.MSG.GET.${name}`,
    `${prefix}.CONSUMER.CREATE.${name}.>`,
    `${prefix}.CONSUMER.DELETE.${name}.*`,
  ];
  // There is no connection here, so the origin's name is known only if it was given.
  const ofOrigin = withOrigin ? of(prefixes.origin, origin ?? 'ORIGIN') : [];
  const ofSystem = withSystem ? [SYSTEM_SUBJECT] : [];
  return [
    ...of(prefixes.mirror, stream),
    `${prefixes.mirror}.CONSUMER.LIST.${stream}`,
    ...ofOrigin,
    FLOW_SUBJECTS,
    ...ofSystem,
  ]
    .map((subject) => `publish   ${subject}`)
    .concat(`subscribe ${prefixes.inbox}.>`);
}
