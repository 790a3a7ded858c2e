/** Watches the processes that a program has started, after the program itself has ended. */
import { attempt } from '../../base/errors.js';
import { namesIn, textIn } from '../../io/directory.js';

/** Returns a function that says whether any process of the group still runs. */
export function watchGroup(group: number): () => boolean {
  let member: string | undefined;
  return () => {
    if (attempt(() => process.kill(-group, 0)) === null) return false;
    if (process.platform !== 'linux') return true;
    // In a container without an init process, orphans stay in their group as zombies.
    if (member !== undefined && runsIn(group, member)) return true;
    member = namesIn('/proc').find((name) => /^\d+$/.test(name) && runsIn(group, name));
    return member !== undefined;
  };
}

function runsIn(group: number, pid: string): boolean {
  const stat = textIn(`/proc/${pid}/stat`);
  const [state, , own] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return Number(own) === group && state !== 'Z';
}
