/**
 * At most one consumer of the mirror lives. Only one replica asks for consumers in a term. The
 * origin never goes back to a consumer older than the newest that it served, and it is informed of
 * each consumer that is closed. Rules 7 and 8 of docs/mirror.md; nats-server stream.go,
 * setupMirrorConsumer (a late response to an older request makes no second consumer),
 * cancelMirrorConsumer.
 */
import type { Member } from '../../../base/member.js';
import type { Opening } from '../../../core/mirror/types.js';
import { ofRun } from './invariant.js';
import { openingText } from './messages.js';

export const oneConsumer = ofRun('one consumer', () => {
  const askedBy: Member[] = [];
  let newest: Opening | null = null;
  return (_, say) => {
    /** A closed consumer that the origin has not been informed of. */
    let left: Opening | null = null;
    return {
      requested({ opening: { member, term } }) {
        const first = (askedBy[term] ??= member);
        if (first === member) return;
        say(`${first} and ${member} both asked for a consumer in term ${term}`);
      },
      closed: ({ opening }) => (left = opening),
      commanded({ type }) {
        if (type === 'close') left = null;
      },
      stands() {
        if (left !== null) say(`the origin was not notified that ${openingText(left)} is closed`);
      },
      served({ opening }) {
        if (newest === null || isNewer(opening, newest)) newest = opening;
        if (!isNewer(newest, opening)) return;
        const although = `although ${openingText(newest)} is newer`;
        say(`the origin serves ${openingText(opening)} ${although}`, null);
      },
    };
  };
});

function isNewer(a: Opening, b: Opening): boolean {
  return a.term > b.term || (a.term === b.term && a.generation > b.generation);
}
