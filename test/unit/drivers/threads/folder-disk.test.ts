/** A file on the real disk holds exactly what was written, whatever the system calls do. */
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { afterAll, expect, it, vi } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import { folder } from '../../../support/core/journals.js';

/** Whole blocks, because a direct write has to stay aligned. */
const SHORT_BYTES = 3 * 4_096;
/** Small, between small and bulk, and bulk; on a block and beside it. */
const SIZES = [8, 4_096, 65_528, 65_536, 200_000, 262_144, 700_008, 1_500_000];

type Quirk = 'none' | 'short writes' | 'no direct writes';

const system = { quirk: 'none' as Quirk, direct: new Set<number>() };

function openSync(path: string, flags: string | number): number {
  const fd = fs.openSync(path, flags);
  if (typeof flags === 'number') system.direct.add(fd);
  else system.direct.delete(fd);
  return fd;
}

function writevSync(fd: number, parts: Uint8Array[], at: number): number {
  if (system.quirk === 'no direct writes' && system.direct.has(fd)) {
    throw Object.assign(new Error('EINVAL'), { code: 'EINVAL' });
  }
  if (system.quirk !== 'short writes') return fs.writevSync(fd, parts, at);
  return fs.writevSync(fd, [parts[0]!.subarray(0, SHORT_BYTES)], at);
}

vi.resetModules();
vi.doMock('node:fs', () => ({ ...fs, openSync, writevSync }));
const { RouteChooser } = await import('../../../../src/drivers/threads/bulk-writer.js');
const { FolderDisk } = await import('../../../../src/drivers/threads/folder-disk.js');
const bytes = randomBytes(16_000_000);

afterAll(() => {
  vi.doUnmock('node:fs');
  vi.resetModules();
});

it.each<Quirk>(['none', 'short writes', 'no direct writes'])(
  'writes of every size and cuts leave their bytes, and only zeros after them; quirk: %s',
  (quirk) => {
    system.quirk = quirk;
    const prng = createPrng(1);
    let pieces = 0;
    vi.spyOn(RouteChooser.prototype, 'next', 'get').mockImplementation(() =>
      pieces++ % 2 === 0 ? 'direct' : 'cached',
    );
    const disk = new FolderDisk(folder());
    const file = disk.create('file');
    let end = 0;
    for (let nth = 1; nth <= 30; nth++) {
      const to = end + prng.pick('size', SIZES);
      const middle = prng.between('middle', end, to);
      file.write([bytes.subarray(end, middle), bytes.subarray(middle, to)], end);
      if (nth % 7 === 0) file.truncate(end);
      else end = to;
    }
    file.close();
    const found = Buffer.from(disk.read('file').buffer);
    expect(found.subarray(0, end).equals(bytes.subarray(0, end))).toBe(true);
    expect(found.subarray(end).equals(Buffer.alloc(found.length - end))).toBe(true);
  },
);
