/** The columns of kind-rows.ts: everything that a row can say about its kind of fault. */
import type { Parameter, VALUES } from './fault-fields.js';
import type { Given, Takes } from './parameters.js';

/** The counts that an origin keeps of its faults. */
type OriginCount =
  'refused' | 'lost' | 'repeated' | 'spoiltAnswers' | 'spoiltDeliveries' | 'lateAnswers';

export interface KindFacts {
  /** `leader`: a member, but only while it leads. `meta`: the leader of all of JetStream. */
  readonly strikes: 'leader' | 'member' | 'all' | 'membership' | 'links' | 'origin' | 'meta';
  /** Its effect, for the manual and for editors. */
  readonly about: string;
  /** The type of the value after the kind, if that value names neither a member nor links. */
  readonly value?: keyof typeof VALUES;
  /** The value is a count within these bounds. The shrinker lowers it. */
  readonly bounds?: Given['bounds'];
  readonly takes?: Takes;
  /** At least one of these parameters must be given. */
  readonly takesOneOf?: readonly Parameter[];
  /** The parameters that a driver needs. Not given: the kind alone is enough. */
  readonly plan?: (given: Given) => object;
  /** The member ends, with this reason. */
  readonly ends?: string;
  /** The member may take this long to end. The run waits for it. */
  readonly endsWithinMs?: number;
  /** The member loses its disk, and with it its vote: it cannot come back under its name. */
  readonly losesDisk?: true;
  /** The fault has happened only once the leader has left its office, or has won it again. */
  readonly deposes?: 'leaves' | 'returns';
  /** Work goes on more slowly, so the fault excuses a stall only if its delay or loss is large. */
  readonly onlySlows?: true;
  /** The origin sends nothing for as long as the fault lasts. */
  readonly silences?: true;
  /** Members are down or cut off for as long as the fault lasts. */
  readonly holds?: true;
  /** The member keeps working: a leader may stay leader. */
  readonly keepsWorking?: true;
  /**
   * The fault counts only once it has struck something: a member, traffic of the origin, a message
   * on a link, or something that it held back while messages were still to be stored.
   */
  readonly countedBy?: 'member' | 'links' | 'progress' | OriginCount;
  /** The mirror gets nothing new until it opens the origin again. */
  readonly endsOpening?: true;
  /** Changes the origin's content, so it is refused for a stream that is not lockstep's own. */
  readonly changesContent?: true;
  /** It strikes links or views, so in a healed run it also strikes a member that is down. */
  readonly whileDown?: true;
  /** Exists on this driver only. */
  readonly only?: 'sim' | 'nats';
  /**
   * A cluster of one has no raft and no peers. A cluster that elects by timers has no conductor.
   */
  readonly needs?: 'raft' | 'peers' | 'conductor';
}
