/** The simulator's failpoints: the places in a replica's work at which a fault finds the most. */
export const MOMENTS = {
  gapMet: 'The leader is about to propose the first batch of a skip.',
  skipInFlight: 'The leader has proposed a batch of skips that is not committed yet.',
  elected: 'The replica has won an election.',
  transferred: 'The replica has won an election after a leadership transfer.',
  noopUncommitted: 'The leader has not applied its own no-op yet.',
  deposed: 'The replica has lost leadership.',
  transferSent: 'The leader has told its successor to campaign.',
  campaigning: 'The replica has requested votes or pre-votes.',
  voted: 'The replica has sent its vote.',
  acknowledged: 'The replica has acknowledged entries.',
  appendUnsynced: 'The replica is writing entries that are not synced yet.',
  changing: 'The leader is replicating a membership change that is not committed yet.',
  openingRequested: 'The replica has requested a consumer from the origin and has no response yet.',
} as const;

export type Moment = keyof typeof MOMENTS;

export const MOMENT_NAMES = Object.keys(MOMENTS) as [Moment, ...Moment[]];
