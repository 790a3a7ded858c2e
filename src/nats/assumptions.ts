/**
 * Numbers of nats-server that lockstep relies on. test/support/docs/assumptions.ts has their sources, and
 * test/integration/nats/client/assumptions.test.ts checks them on real servers.
 */

/** Error numbers of the server. */
export const API_ERROR = {
  badRequest: 10_003,
  noSuitablePeers: 10_005,
  consumerNotFound: 10_014,
  insufficientResources: 10_023,
  invalidJson: 10_025,
  tooManyConsumers: 10_026,
  noMessage: 10_037,
  notEnabledForAccount: 10_039,
  sequenceNotFound: 10_043,
  invalidConfig: 10_052,
  /** Also returned if there is no such message. */
  deleteFailed: 10_057,
  streamExists: 10_058,
  streamNotFound: 10_059,
  wrongLastSequence: 10_071,
  notClustered: 10_074,
  notEnabled: 10_076,
  /** The stream stores every subject, including the one for deliveries. */
  deliverCycle: 10_081,
  workQueue: 10_098,
  streamOffline: 10_118,
  noTier: 10_120,
  tooManyPending: 10_121,
  inactiveTooLong: 10_153,
  /** Another message with this id is not stored yet. */
  messageIdInFlight: 10_158,
  /** Another write to the subject is not stored yet. */
  wrongLastSequenceInFlight: 10_164,
} as const;

/** The first versions with these features. */
export const SINCE = {
  firstSeq: [2, 10],
  groups: [2, 11],
  mirrorConsumers: [2, 12, 2],
} as const;
