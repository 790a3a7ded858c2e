/** For `node --import`: a mirror ignores when its origin was created, and copies a recreated one. */
import { Mirror } from '../../../../dist/src/core/mirror/mirror.js';

const { frame } = Mirror.prototype;

Mirror.prototype.frame = function (given) {
  if (given.type !== 'opened') return frame.call(this, given);
  return frame.call(this, { ...given, identity: { ...given.identity, created: 1n } });
};
