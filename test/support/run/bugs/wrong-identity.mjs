/** For `node --import`: a store misremembers its origin, so the mirror stops when it reopens. */
import { Store } from '../../../../dist/src/core/stream/store.js';

const { get } = Object.getOwnPropertyDescriptor(Store.prototype, 'identity');

Object.defineProperty(Store.prototype, 'identity', {
  get() {
    const identity = get.call(this);
    return identity && { ...identity, created: identity.created + 1n };
  },
});
