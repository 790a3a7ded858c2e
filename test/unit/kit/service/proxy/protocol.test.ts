import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  FrameReader,
  parseAck,
  parseAckSubject,
  type Frame,
} from '../../../../../src/kit/service/proxy/protocol.js';

const RUNS = { seed: 1, numRuns: 40 };
const subject = fc.constantFrom('a', 'orders.7', '12', 'ü\u00a0x', '_INBOX.x.1');
const payload = fc.oneof(
  fc.uint8Array({ maxLength: 12 }).map((bytes) => Buffer.from(bytes)),
  fc.constantFrom('\r\n', 'PING\r\n', '\r\nPUB a 1\r\n').map((text) => Buffer.from(text)),
);
const message = fc
  .record({
    subject,
    sid: fc.constantFrom(null, '1', '42'),
    reply: fc.option(subject),
    headers: fc.constantFrom('', 'NATS/1.0 503\r\n\r\n', 'NATS/1.0\r\nA: é\r\n\r\n'),
    payload,
    space: fc.constantFrom(' ', '\t', '  '),
    isLower: fc.boolean(),
  })
  .map(({ space, isLower, ...fields }): Frame => {
    const headers = Buffer.from(fields.headers);
    const word = `${headers.length > 0 ? 'H' : ''}${fields.sid === null ? 'PUB' : 'MSG'}`;
    const sizes = [headers.length || null, headers.length + fields.payload.length];
    const words = [isLower ? word.toLowerCase() : word, fields.subject, fields.sid, fields.reply];
    const line = `${[...words, ...sizes].filter((each) => each !== null).join(space)}\r\n`;
    const bytes = Buffer.concat([Buffer.from(line), headers, fields.payload, Buffer.from('\r\n')]);
    return { kind: 'message', bytes, ...fields };
  });
const control = fc
  .constantFrom('PING', '+OK', 'SUB a q 1', 'INFO {"a":1}', "-ERR 'x'")
  .map((line): Frame => {
    const [operation = '', ...args] = line.split(' ');
    return { kind: 'control', bytes: Buffer.from(`${line}\r\n`), operation, args };
  });
const frames = fc.array(fc.oneof(message, message, control), { minLength: 1, maxLength: 4 });

const join = (all: readonly Frame[]): Buffer => Buffer.concat(all.map(({ bytes }) => bytes));
const singly = (bytes: Buffer): Buffer[] => Array.from(bytes, (byte) => Buffer.of(byte));

function read(chunks: readonly Buffer[]): Frame[] {
  const reader = new FrameReader();
  return chunks.flatMap((chunk) => reader.read(chunk));
}

describe('the protocol reader', () => {
  it('returns the frames that were sent, at whichever byte they are split', () => {
    const property = fc.property(frames, (sent) => {
      const bytes = join(sent);
      const expected = JSON.stringify(sent);
      expect(JSON.stringify(read(singly(bytes)))).toBe(expected);
      for (let at = 0; at <= bytes.length; at++) {
        expect(JSON.stringify(read([bytes.subarray(0, at), bytes.subarray(at)]))).toBe(expected);
      }
    });
    fc.assert(property, RUNS);
  });

  it('changes no byte of damaged input, and returns the same bytes however it is split', () => {
    const property = fc.property(frames, fc.nat(), fc.nat(255), (sent, at, byte) => {
      const bytes = join(sent);
      bytes[at % bytes.length] = byte;
      const whole = join(read([bytes]));
      return (
        whole.equals(bytes.subarray(0, whole.length)) && whole.equals(join(read(singly(bytes))))
      );
    });
    fc.assert(property, { ...RUNS, numRuns: 200 });
  });

  it.each([
    ['TLS', '\x16\x03\x01'],
    ['a size above the limit', 'PUB a 99999999999\r\n'],
    ['headers longer than their message', 'HPUB a 5 4\r\n'],
    ['an endless line', 'P'.repeat(70_000)],
  ])('stops parsing at %s', (_, text) => {
    const found = read(['PING\r\n', text, 'PING\r\n'].map((each) => Buffer.from(each)));
    expect(found.map(({ kind }) => kind)).toEqual(['control', 'opaque', 'opaque']);
  });

  it('reads both forms of an ack subject', () => {
    const delivery = { stream: 'S', consumer: 'c', attempt: 2, seq: 7, storedMs: 5 };
    expect(parseAckSubject('$JS.ACK.S.c.2.7.9.5000000.0')).toEqual(delivery);
    expect(parseAckSubject('$JS.ACK._.hash.S.c.2.7.9.5000000.0')).toEqual(delivery);
    expect(parseAckSubject('$JS.ACK.S.c.2.x.9.5000000.0')).toBeNull();
  });

  it('tells an ack from a nak, a termination and a progress mark', () => {
    const sent = ['', '+ACK', '+NXT 1', '-NAK {"delay":1}', '+TERM why', '+WPI', '+ACKS'];
    expect(sent.map((text) => parseAck(Buffer.from(text)))).toEqual([
      'ack',
      'ack',
      'ack',
      'nak',
      'term',
      null,
      null,
    ]);
  });
});
