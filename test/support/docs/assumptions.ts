/**
 * What lockstep assumes about nats-server and its client library, each row with its source.
 * The manual contains this table, and test/integration/nats/client/assumptions.test.ts checks it on real servers.
 */
import { duration } from '../../../src/base/duration-text.js';
import {
  MIRROR_BACKOFF_MAX_MS,
  MIRROR_BACKOFF_MS,
  MIRROR_GATE_MS,
  MIRROR_JITTER_MAX_MS,
  MIRROR_JITTER_MIN_MS,
  MIRROR_SILENCE_MS,
} from '../../../src/base/limits.js';
import { API_ERROR, SINCE } from '../../../src/nats/assumptions.js';
import { TIMINGS } from '../../../src/scenario/timings.js';

interface Assumption {
  readonly what: string;
  /** A file of nats-server, or the package. */
  readonly source: string;
}

const ERRORS: Readonly<Record<keyof typeof API_ERROR, string>> = {
  badRequest: 'a request is malformed',
  noSuitablePeers: 'no server has room for the replicas of a new stream',
  consumerNotFound: 'there is no such consumer',
  insufficientResources: 'a server has no room, and stores nothing',
  invalidJson: 'a request has an unknown key, or a value of another type',
  tooManyConsumers: 'the stream or its account has as many consumers as it may',
  noMessage: 'the stream holds no message at that sequence',
  notEnabledForAccount: 'the account has no JetStream',
  sequenceNotFound: 'the message to delete does not exist',
  invalidConfig: "a stream's configuration is invalid",
  deleteFailed: 'a message cannot be deleted, or is not there',
  streamExists: 'a stream of this name has another configuration',
  streamNotFound: 'there is no such stream',
  wrongLastSequence: 'a message expects another last sequence',
  notClustered: 'a single server refuses replicas',
  notEnabled: 'the server has no JetStream',
  deliverCycle: 'the stream would store what a consumer delivers',
  workQueue: 'a work queue takes no consumer that does not acknowledge',
  streamOffline: 'all servers of the stream are down',
  noTier: 'the account has no limits for this number of replicas',
  tooManyPending: '`max_ack_pending` exceeds a limit',
  inactiveTooLong: 'the stream grants a consumer less time without a listener',
  messageIdInFlight: 'another message with this id is not stored yet',
  wrongLastSequenceInFlight: 'another write to the subject is not stored yet',
};

const VERSIONS: Readonly<Record<keyof typeof SINCE, Assumption>> = {
  firstSeq: { what: 'a new stream may begin at any sequence', source: 'stream.go, FirstSeq' },
  groups: { what: 'the monitor reports raft groups', source: 'monitor.go, Raftz' },
  mirrorConsumers: {
    what: 'the monitor lists the consumers of mirrors',
    source: 'monitor.go, JSzOptions',
  },
};

const LIMITS: readonly Assumption[] = [
  {
    what: 'only the meta leader lists streams; it may deny a new stream until it lists it',
    source: 'jetstream_api.go, jsStreamInfoRequest',
  },
  {
    what: 'a leafnode closes its link on a message above `max_payload`; routes and clients take it',
    source: 'leafnode.go, processLeafMsgArgs',
  },
  {
    what: 'an answer to `STREAM.MSG.GET` holds its message in base64, a third longer',
    source: 'jetstream_api.go, jsMsgGetRequest',
  },
  {
    what: 'a consumer with a rate never delivers more at once than `max_payload`, subject included',
    source: 'consumer.go, setRateLimit',
  },
  {
    what: 'a server names the others of its cluster before it looks at a login',
    source: 'server.go, createClient',
  },
];

const JITTER = [MIRROR_JITTER_MIN_MS, MIRROR_JITTER_MAX_MS] as const;

const { election, heartbeat, transfer, first, refused } = TIMINGS['nats-2.15'];

/** Constants that the simulator takes over, of nats-server 2.15. */
const TIMES: readonly Assumption[] = [
  {
    what: `a follower without a leader campaigns after ${range(...election)}`,
    source: 'raft.go, minElectionTimeoutDefault',
  },
  {
    what: `an idle leader sends a heartbeat every ${duration(heartbeat)}`,
    source: 'raft.go, hbIntervalDefault',
  },
  {
    what: `the successor that a leader names campaigns after ${duration(transfer)}`,
    source: 'raft.go, xferCampaign',
  },
  {
    what: `the preferred leader of a new stream campaigns after ${duration(first)}`,
    source: 'raft.go, CampaignImmediately',
  },
  {
    what: `a member that refuses its vote to an older log campaigns after ${range(...refused)}`,
    source: 'raft.go, processVoteRequest',
  },
  {
    what: `a new leader asks for the consumer of its mirror after ${range(...JITTER)}`,
    source: 'stream.go, scheduleSetupMirrorConsumerRetry',
  },
  {
    what: `two such requests are ${duration(MIRROR_GATE_MS)} apart`,
    source: 'stream.go, sourceConsumerRetryThreshold',
  },
  {
    what:
      `each failed request adds ${duration(MIRROR_BACKOFF_MS)} to the next wait, ` +
      `up to ${duration(MIRROR_BACKOFF_MAX_MS)}`,
    source: 'stream.go, calculateRetryBackoff',
  },
  {
    what: `a mirror asks again after ${duration(MIRROR_SILENCE_MS)} of silence`,
    source: 'stream.go, sourceHealthCheckInterval',
  },
];

const CLIENT: readonly Assumption[] = [
  { what: 'given several servers, it tries refused logins again and again', source: 'nats 2.29' },
  { what: 'by itself it notices a server that hangs after minutes', source: 'nats 2.29' },
  { what: 'it asks the DNS alone unless `resolve` is false', source: 'nats 2.29' },
  { what: 'it leaves the socket of an attempt open if that takes too long', source: 'nats 2.29' },
  {
    what: '`options` and the `servers`, `transport` and `prepare` of `protocol` exist',
    source: 'nats 2.29',
  },
];

function range(leastMs: number, mostMs: number): string {
  return `${duration(leastMs)} to ${duration(mostMs)}`;
}

/** The rows of the table: what it is about, what is assumed, and the source. */
export function assumptionRows(): string[][] {
  const codes = Object.entries(ERRORS).map(([name, what]) => {
    return [`error ${API_ERROR[name as keyof typeof API_ERROR]}`, what, 'errors.json'];
  });
  const versions = Object.entries(VERSIONS).map(([name, { what, source }]) => {
    return [`since ${SINCE[name as keyof typeof SINCE].join('.')}`, what, source];
  });
  const limits = LIMITS.map(({ what, source }) => ['server', what, source]);
  const times = TIMES.map(({ what, source }) => ['time', what, source]);
  const client = CLIENT.map(({ what, source }) => ['client', what, source]);
  return [...codes, ...versions, ...limits, ...times, ...client];
}
