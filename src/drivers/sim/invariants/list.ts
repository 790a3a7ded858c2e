/** Every invariant. If several break at the same hook, the first in this list names the failure. */
import { acknowledgedMatches } from './acknowledged-matches.js';
import { appliedInPlace } from './applied-in-place.js';
import { appliedIsDurable } from './applied-is-durable.js';
import { appliedLag } from './applied-lag.js';
import { asksAgain } from './consumer-retried.js';
import { bytesSentOnce } from './bytes-sent-once.js';
import { campaigns } from './campaigns.js';
import { changesKeepQuorum } from './changes-keep-quorum.js';
import { chunksBounded } from './chunks-bounded.js';
import { chunksGrow } from './chunks-grow.js';
import { committedImmutable } from './committed-immutable.js';
import { committedOnQuorum } from './committed-on-quorum.js';
import { durableAnswers } from './durable-answers.js';
import { electedByQuorum } from './elected-by-quorum.js';
import { electionSafety } from './election-safety.js';
import { flowControl } from './flow-control.js';
import { framesFollowed } from './frames-followed.js';
import { handsOver } from './leader-transfer.js';
import { identityFirst } from './identity-first.js';
import { journalDurability } from './journal-durability.js';
import { laterTermFollowed } from './later-term-followed.js';
import { leaderAppendOnly } from './leader-append-only.js';
import { leaderCompleteness } from './leader-completeness.js';
import { leaderKeepsPace } from './leader-keeps-pace.js';
import { leaseKept } from './lease-kept.js';
import { logBounded } from './log-bounded.js';
import { logMatching } from './log-matching.js';
import { loggedAsAccepted } from './logged-as-accepted.js';
import { mirrorWaits } from './mirror-waits.js';
import { membersOfLog } from './members-of-log.js';
import { monotonic } from './monotonic.js';
import { newerLogVoted } from './newer-log-voted.js';
import { oneChange } from './one-change.js';
import { oneConsumer } from './one-consumer.js';
import { ordersObeyed } from './orders-obeyed.js';
import { ownNoopFirst } from './own-noop-first.js';
import { ownOpening } from './own-consumer.js';
import { ownTermCommits } from './own-term-commits.js';
import { proposalsFit } from './proposals-fit.js';
import { refusalRestores } from './refusal-restores.js';
import { requestsAnswered } from './requests-answered.js';
import { removalObeyed } from './removal-obeyed.js';
import { removedIgnored } from './removed-ignored.js';
import { retryPacing } from './retry-pacing.js';
import { skipBatches } from './skip-batches.js';
import { stateMachineSafety } from './state-machine-safety.js';
import { statusTrue } from './status-true.js';
import { stepsDown } from './steps-down.js';
import { storeReads } from './store-reads.js';
import { termFence } from './term-fence.js';
import { ticksFollowClock } from './ticks-follow-clock.js';
import { timeoutKept } from './timeout-kept.js';
import { transferFence } from './transfer-fence.js';

export const INVARIANTS = [
  monotonic,
  timeoutKept,
  ordersObeyed,
  electedByQuorum,
  electionSafety,
  leaderCompleteness,
  termFence,
  transferFence,
  leaseKept,
  newerLogVoted,
  durableAnswers,
  acknowledgedMatches,
  leaderAppendOnly,
  logMatching,
  loggedAsAccepted,
  committedImmutable,
  committedOnQuorum,
  ownTermCommits,
  appliedIsDurable,
  stateMachineSafety,
  appliedInPlace,
  refusalRestores,
  appliedLag,
  ownOpening,
  skipBatches,
  asksAgain,
  oneConsumer,
  removalObeyed,
  retryPacing,
  ownNoopFirst,
  identityFirst,
  laterTermFollowed,
  flowControl,
  leaderKeepsPace,
  stepsDown,
  handsOver,
  requestsAnswered,
  campaigns,
  logBounded,
  chunksBounded,
  chunksGrow,
  statusTrue,
  ticksFollowClock,
  framesFollowed,
  mirrorWaits,
  proposalsFit,
  storeReads,
  membersOfLog,
  oneChange,
  removedIgnored,
  changesKeepQuorum,
  bytesSentOnce,
  journalDurability,
] as const;
