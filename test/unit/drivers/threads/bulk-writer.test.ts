import { randomBytes } from 'node:crypto';
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import {
  BulkWriter,
  RouteChooser,
  type Route,
} from '../../../../src/drivers/threads/bulk-writer.js';
import { folder } from '../../../support/core/journals.js';

it('parts of any size arrive in order, however the routes alternate', () => {
  const prng = createPrng(1);
  const routes = new RouteChooser();
  vi.spyOn(routes, 'next', 'get').mockImplementation(() =>
    prng.pick<Route>('route', ['cached', 'direct']),
  );
  const path = join(folder(), 'file');
  const fd = openSync(path, 'wx');
  // The first writes replace zeros that are still in the cache, as those of a journal do.
  writeSync(fd, new Uint8Array(100_000));
  const writer = new BulkWriter(path, fd, routes);
  const bytes = randomBytes(8_000_000);
  let at = 0;
  for (let nth = 0; nth < 30; nth++) {
    const position = at;
    const sizes = [1, 2, 3].map(() => prng.pick('size', [0, 1, 8, 4_095, 4_096, 4_097, 30_000]));
    if (nth === 20) sizes.push(5_000_000);
    writer.write(
      sizes.map((size) => bytes.subarray(at, (at += size))),
      position,
    );
  }
  writer.close();
  closeSync(fd);
  expect(readFileSync(path).equals(bytes.subarray(0, at))).toBe(true);
});

it('nearly all pieces take the faster route, also after the other one became faster', () => {
  const routes = new RouteChooser();
  for (const faster of ['cached', 'direct', 'cached']) {
    const taken = Array.from({ length: 1_000 }, () => {
      const route = routes.next;
      routes.record(route, route === faster ? 1 : 5);
      return route;
    });
    expect(taken.filter((route) => route === faster).length).toBeGreaterThan(950);
  }
});

it('the cache is left alone while it is only a little faster', () => {
  const routes = new RouteChooser();
  const taken = Array.from({ length: 1_000 }, () => {
    const route = routes.next;
    routes.record(route, route === 'cached' ? 4 : 5);
    return route;
  });
  expect(taken.filter((route) => route === 'direct').length).toBeGreaterThan(900);
});
