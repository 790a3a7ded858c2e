/** For `node --import`: a leader commits its entries without waiting for a majority. */
import { Replication } from '../../../../dist/src/core/raft/replication.js';

Replication.prototype.quorumIndex = function () {
  return this.heldBy(1).last;
};
