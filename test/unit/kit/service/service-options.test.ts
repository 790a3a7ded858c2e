import { expect, it } from 'vitest';
import { roleOf } from '../../../../src/kit/service/service-options.js';

it('one function makes the variables of two roles, and of two instances of one', () => {
  const roles = ['worker', 'relay', 'worker'].map((role) =>
    roleOf(['node', 'app.js'], { env: (urls) => ({ BROKER: urls.join(), ROLE: role }) }),
  );
  expect(roles.map((each) => roles.indexOf(each))).toEqual([0, 1, 0]);
});
