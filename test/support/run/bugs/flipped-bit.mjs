/** For `node --import`: all replicas agree, but store their first message with a flipped bit. */
import { Store } from '../../../../dist/src/core/stream/store.js';

/** Within the payload of a message of the default size. */
const POSITION = 140;
const { apply } = Store.prototype;

Store.prototype.apply = function (bytes, count) {
  if (this.lastSeq > 0 || bytes.length <= POSITION) return apply.call(this, bytes, count);
  const copy = bytes.slice();
  copy[POSITION] ^= 1;
  return apply.call(this, copy, count);
};
