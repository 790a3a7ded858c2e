import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { miscounting } from '../../../src/qualify/accounting.js';

const STREAMS = [
  { config: { storage: 'file', max_bytes: 900 }, state: { bytes: 100 } },
  { config: { storage: 'file', max_bytes: -1 }, state: { bytes: 20 } },
  { config: { storage: 'memory', max_bytes: 50 }, state: { bytes: 3 } },
];
const RIGHT = {
  storage: 120,
  memory: 3,
  reserved_storage: 900,
  reserved_memory: 50,
  account_details: [{ stream_detail: STREAMS }],
};

it.each<[string, Json[], string[]]>([
  ['is right', [{}], []],
  ['counts removed messages', [{ storage: 500 }], ['n2']],
  ['counts more and more', [{ storage: 500 }, { storage: 600 }, { storage: 700 }], ['n2']],
  ['is catching up', [{ storage: 700 }, { storage: 600 }], []],
  ['counts too little memory', [{ memory: 0 }], ['n2']],
  ['reserves twice', [{ reserved_storage: 1_800 }], ['n2']],
  ['is wrong for a moment', [{ storage: 500 }, { storage: 500 }, {}], []],
  ['is wrong by what comes and goes', [{ storage: 130 }, { storage: 110 }], []],
])('a server that %s', async (_, looks, servers) => {
  let look = 0;
  const pages = (): Promise<[string, Json][]> =>
    Promise.resolve([
      ['n1', RIGHT],
      ['n2', { ...RIGHT, ...looks[Math.min(look++, looks.length - 1)] }],
    ]);
  expect(await miscounting({ pages }, new AbortController().signal, 0)).toEqual(servers);
});
