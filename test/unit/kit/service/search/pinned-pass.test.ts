import { expect, it, vi } from 'vitest';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import { reportUntested } from '../../../../../src/kit/service/search/pinned-pass.js';

it.each([
  [['quote'], [expect.stringContaining('did not test new work on quote after partition')]],
  [[], []],
])('a pinned test that passes names the neglected sources %j', (sources, lines) => {
  const armed = {
    point: { fault: 'partition' },
    proof: { miss: null, text: '', notTested: [] },
    neglectedSources: () => sources,
  };
  using write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  reportUntested({ armed, parts: { traffic: new Traffic() } } as never);
  expect(write.mock.calls.flat()).toEqual(lines);
});
