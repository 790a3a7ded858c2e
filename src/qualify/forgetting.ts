/** What the restart of a stream's only replica excuses. Times are milliseconds since 1970. */
import { isInMemory, replicasOf, writesLate } from './config.js';
import type { Disturbances, Exit } from './disturbances.js';
import type { Revisions } from './revisions.js';
import type { StreamWatch } from './watch.js';

/**
 * One replica confirms an acknowledgement before it writes it, which it does ten times a second, and
 * at an orderly stop. Upstream: filestore.go, flushLoop and consumerFileStore.Stop.
 */
const WRITTEN_WITHIN_MS = 8_000;

/** Whether what it knew at the first time can be gone at the second. */
type Rule = (fromMs: number, untilMs: number) => boolean;

interface Stream {
  readonly name: string;
  readonly revisions: Pick<Revisions, 'configs' | 'timesAlone'>;
  readonly watch: Pick<StreamWatch, 'mayHold'>;
}

export function forgettingRules(
  stream: Stream,
  disturbances: Disturbances,
): { readonly mayForget: Rule; readonly mayForgetAck: Rule } {
  const exits = (fromMs: number, untilMs: number): Exit[] =>
    disturbances
      .exitsWhileAlone(fromMs, untilMs, stream.revisions.timesAlone)
      .filter((exit) => stream.watch.mayHold(exit.server, exit.fromMs));
  const keepsFiles = ({ isWiped, server }: Exit): boolean =>
    !isWiped &&
    disturbances.damaged.get(stream.name)?.has(server) !== true &&
    stream.revisions.configs.every(
      (config) => replicasOf(config) === 1 && !isInMemory(config) && !writesLate(config),
    );
  return {
    mayForget: (fromMs, untilMs) => exits(fromMs, untilMs).length > 0,
    mayForgetAck: (fromMs, untilMs) => {
      const mayBeUnwritten = ({ askedMs, fromMs: endMs }: Exit): boolean =>
        askedMs === undefined
          ? endMs <= disturbances.passedUntilMs(fromMs + WRITTEN_WITHIN_MS)
          : askedMs <= disturbances.passedUntilMs(fromMs);
      return exits(fromMs, untilMs).some((exit) => mayBeUnwritten(exit) || !keepsFiles(exit));
    },
  };
}
