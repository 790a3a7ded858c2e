/**
 * Sends deletes and purges, and keeps their record. What the servers confirm as removed stays so on every
 * replica, and nothing else goes. An unanswered request may have happened or not, but alike on every replica.
 */
import { counted, grouped } from '../../base/text.js';
import { apiErrorOf, isTransient } from '../../nats/jetstream/requests.js';
import { changedKeys, limitOf } from '../config.js';
import type { Published } from '../ledger.js';
import { CLOCK_SLACK_MS } from '../limits.js';
import type { Copy } from '../losses.js';
import { proven, type Obstacle } from '../symptoms.js';
import { hasLimits, revivedIn, withoutOwnSubjects } from './rules.js';
import type { Context, Seen } from './workload.js';

interface Removal {
  /** The sequences from `first` to `last`, of some subjects or of all. */
  readonly first: number;
  readonly last: number;
  readonly subjects: readonly (string | null)[] | null;
  readonly sentMs: number;
  /** The request had no sequence, so it takes later messages too if a server gets it late. */
  readonly isOpenEnded?: boolean;
  confirmedMs?: number;
  /** It got a permanent error. */
  isRefused?: boolean;
}

export class Removals {
  confirmed = 0;
  readonly #context: Context;
  readonly #all: Removal[] = [];
  /** The sequences that a delete did not find, while no fault could give it to a wrong leader. */
  readonly #unfound = new Set<number>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** An update may deny a kind during the run. */
  allows(denial: 'deny_delete' | 'deny_purge'): boolean {
    return this.#context.configs().every((config) => config[denial] !== true);
  }

  /** Whether it can purge a subject that nobody else uses. */
  get hasOwnSubjects(): boolean {
    return this.#context.configs().every((config) => withoutOwnSubjects(config) === null);
  }

  releasedMs(seq: number, message: Published | null): number {
    const { disturbances } = this.#context;
    const releases = (each: Removal): boolean =>
      (this.#covers(each, seq, message) ||
        (message !== null && this.#mayTakeLate(each, message))) &&
      (each.isRefused !== true || disturbances.mayHaveActed(each.sentMs));
    return this.#all.find(releases)?.sentMs ?? Infinity;
  }

  /** A server that was frozen or cut off can get a request after another has answered it. */
  #mayTakeLate(removal: Removal, message: Published): boolean {
    const { isOpenEnded, subjects, sentMs, confirmedMs = sentMs } = removal;
    if (isOpenEnded !== true || !subjects!.includes(this.#context.subjectOf(message))) return false;
    const { overMs, isHeld } = this.#context.disturbances;
    const isInFaults = overMs === 0 || sentMs < overMs;
    return isInFaults && isHeld(sentMs, confirmedMs + CLOCK_SLACK_MS);
  }

  goneMs(seq: number, message: Published): number {
    const removes = (each: Removal): boolean =>
      each.confirmedMs !== undefined && this.#covers(each, seq, message);
    return this.#all.find(removes)?.confirmedMs ?? Infinity;
  }

  audit(seen: Seen): Obstacle[] {
    // A copy that is behind may not have come to the request yet.
    const copies = seen.copies.filter(({ upTo }) => upTo === Infinity);
    const revived = revivedIn(
      this.#context,
      copies,
      'a confirmed delete or purge',
      (seq, message) => this.goneMs(seq, message) < Infinity,
    );
    const kept = [...this.#unfound].filter((seq) => copies.every(({ held }) => held.has(seq)));
    return [
      ...(revived.length > 0 ? revived : this.#diverged(copies)),
      ...proven('misreported', 'deletes', copies.length > 0 ? kept : [], (seq, amount) => {
        return `it holds ${counted(amount, 'message')} that a delete did not find, the first is ${grouped(seq)}`;
      }),
    ];
  }

  /** Whether a limit can have removed a message from some replicas only. */
  #mayDiffer({ sentMs }: Published): boolean {
    const configs = this.#context.configs();
    const ageNs = (Date.now() - sentMs + CLOCK_SLACK_MS) * 1e6;
    const hasChanged = configs.some((config) =>
      changedKeys(config, configs[0]!).some((key) => key !== 'description'),
    );
    return hasChanged || configs.some((config) => ageNs >= limitOf(config, 'max_age'));
  }

  /** Another workload can remove its own messages between the readings of two copies. */
  #diverged(copies: readonly Copy[]): Obstacle[] {
    // Replicas may apply a limit at different times.
    if (hasLimits(this.#context.configs())) return [];
    const released = new Map(
      copies
        .flatMap(({ held }) => [...held])
        .filter(
          ([seq, each]) =>
            each?.headerBytes === undefined && copies.some(({ held }) => !held.has(seq)),
        )
        .filter(([seq, each]) => this.releasedMs(seq, each) < Infinity),
    );
    return copies.flatMap(({ server, held }) =>
      proven(
        'diverged',
        'removals',
        [...released.keys()].filter((seq) => !held.has(seq)),
        (seq, amount) => {
          const what = `${counted(amount, 'message')} that another replica holds`;
          return `${server} has removed ${what}, the first is ${grouped(seq)}`;
        },
      ),
    );
  }

  #covers({ first, last, subjects }: Removal, seq: number, message: Published | null): boolean {
    if (seq < first || seq > last) return false;
    return (
      subjects === null || message === null || subjects.includes(this.#context.subjectOf(message))
    );
  }

  async delete(message: Published, erases: boolean): Promise<boolean> {
    const { admin, stream, disturbances } = this.#context;
    const seq = message.seq!;
    const removal = this.#note({ first: seq, last: seq, subjects: null });
    if (await admin.deleteMessage(stream, seq, erases)) this.#confirm(removal);
    // "Not found" removes nothing, unless a fault has made the servers apply the request twice.
    else if (!disturbances.mayRepeat(removal.sentMs, Date.now())) {
      if (!this.#mayDiffer(message)) this.#all.splice(this.#all.indexOf(removal), 1);
      this.#unfound.add(seq);
    }
    return removal.confirmedMs !== undefined;
  }

  /** Removes the messages below a sequence, of one subject or of all. */
  purge(seq: number, subject: string | null): Promise<void> {
    return subject === null
      ? this.#purge({ seq }, seq, null)
      : this.#purge({ seq, filter: subject }, seq, [subject]);
  }

  /** A request without a sequence, which has to remove the messages of `subjects` below `seq`. */
  purgeBy(
    request: { readonly filter: string; readonly keep?: number },
    seq: number,
    subjects: readonly string[],
  ): Promise<void> {
    return this.#purge(request, seq, subjects);
  }

  async #purge(
    request: Parameters<Context['admin']['purge']>[1],
    seq: number,
    subjects: Removal['subjects'],
  ): Promise<void> {
    const { admin, stream } = this.#context;
    const isOpenEnded = !('seq' in request);
    const removal = this.#note({ first: 1, last: seq - 1, subjects, isOpenEnded });
    try {
      await admin.purge(stream, request);
    } catch (error) {
      removal.isRefused = apiErrorOf(error) !== null && !isTransient(error);
      throw error;
    }
    this.#confirm(removal);
  }

  #note(what: Pick<Removal, 'first' | 'last' | 'subjects' | 'isOpenEnded'>): Removal {
    this.#all.push({ ...what, sentMs: Date.now() });
    return this.#all.at(-1)!;
  }

  #confirm(removal: Removal): void {
    removal.confirmedMs = Date.now();
    this.confirmed++;
  }
}
