import { describe, expect, it } from 'vitest';
import { Admission, admitted } from '../../../../src/kit/service/proxy/admission.js';

const USER = { user: 't1', pass: 'secret' };

describe('service: admission', () => {
  it('a client without credentials gets those of the test', () => {
    expect(admitted('CONNECT {"verbose":false,"jwt":null,"user":""}', USER)).toBe(
      'CONNECT {"verbose":false,"jwt":null,"user":"t1","pass":"secret"}',
    );
  });

  it.each([
    'CONNECT {"user":"me","pass":"mine"}',
    'CONNECT {"auth_token":"x"}',
    'CONNECT {"jwt":"x","sig":"y"}',
    'PING',
    'CONNECT {"verbose":',
  ])('stays as it is: %s', (line) => {
    expect(admitted(line, USER)).toBe(line);
  });

  /** What arrives, however the bytes were cut. */
  async function through(parts: readonly (string | Uint8Array)[]): Promise<string> {
    const admission = new Admission(USER);
    const chunks: Buffer[] = [];
    admission.on('data', (chunk: Buffer) => chunks.push(chunk));
    for (const part of parts) admission.write(part);
    admission.end();
    await new Promise((resolve) => admission.once('end', resolve));
    return Buffer.concat(chunks).toString('latin1');
  }

  it('the first line alone is changed, in however many pieces it comes', async () => {
    const rest = 'PING\r\nPUB a 17\r\nCONNECT {"a":"b"}\r\n';
    const sent = `CONNECT {"name":"x"}\r\n${rest}`;
    const expected = `CONNECT {"name":"x","user":"t1","pass":"secret"}\r\n${rest}`;
    expect(await through([sent])).toBe(expected);
    expect(await through(Array.from(sent))).toBe(expected);
  });

  it('delayed: every byte in its order, also when the delay ends in between', async () => {
    const delays = [20, 5, 0, 0];
    const admission = new Admission(null, () => delays.shift() ?? 0);
    const chunks: Buffer[] = [];
    admission.on('data', (chunk: Buffer) => chunks.push(chunk));
    for (const part of ['a', 'b', 'c', 'd']) admission.write(part);
    expect(chunks).toEqual([]);
    admission.end();
    await new Promise((resolve) => admission.once('end', resolve));
    expect(Buffer.concat(chunks).toString()).toBe('abcd');
  });

  it('a client that begins with TLS is not read', async () => {
    const hello = Buffer.from([0x16, 3, 1]);
    expect(await through([hello, 'CONNECT {}\r\n'])).toBe('\x16\x03\x01CONNECT {}\r\n');
  });
});
