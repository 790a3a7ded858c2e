/**
 * The moments of a run at which a fault finds the most, as the simulator sees them. The text of
 * each says what the member has just done.
 */
export const MOMENTS = {
  gapMet: 'it leads and is about to propose the first batch of a skip, on whatever path',
  skipInFlight: 'it leads, had a batch of skips accepted, and none of it is committed yet',
  elected: 'it has just won an election',
  transferred: 'it has just won by order of the leader before it',
  noopUncommitted: 'it leads and its own no-op is not applied yet',
  deposed: 'it has just ceased to lead',
  transferSent: 'it told its successor to campaign',
  campaigning: 'it has just asked for votes or pre-votes',
  voted: 'its vote has just left it',
  acknowledged: 'its acknowledgement of entries has just left it',
  appendUnsynced: 'entries are on their way to its disk',
  changing: 'it leads and is sending a change of members that is not committed yet',
  openingRequested: 'it asked the origin and was not answered',
} as const;

export type Moment = keyof typeof MOMENTS;

export const MOMENT_NAMES = Object.keys(MOMENTS) as [Moment, ...Moment[]];
