/**
 * A removed mirror closes its consumer, also at the origin. Until it is restored, it requests no
 * consumer and proposes nothing. Rule 7 of docs/mirror.md; nats-server pull request 8152.
 */
import { RemovalCheck } from '../../../run/check/removal.js';
import { ofLife } from './invariant.js';

export const removalObeyed = ofLife('removal obeyed', ({ node: { slot } }, say) => {
  const check = new RemovalCheck((text) => say(`${slot} ${text}`));
  const reported = check.reported.bind(check);
  return {
    ordered: (order) => check.ordered(order),
    requested: reported,
    closed: reported,
    propose: reported,
    commanded: (command) => check.commanded(command),
    stands: () => check.turnEnded(),
  };
});
