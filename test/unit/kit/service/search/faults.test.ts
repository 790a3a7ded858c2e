import { expect, it } from 'vitest';
import {
  isOutage,
  isSlowToHeal,
  SERVICE_FAULTS,
} from '../../../../../src/kit/service/search/faults.js';

it('a broken connection gets the time of an outage, because it loses a pull request too', () => {
  const others = SERVICE_FAULTS.filter((fault) => isSlowToHeal(fault) !== isOutage(fault));
  expect(others).toEqual(['loseAck', 'loseTerm', 'losePublish', 'losePublishAck', 'disconnect']);
});
