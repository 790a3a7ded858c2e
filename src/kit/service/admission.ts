/**
 * Admits clients without credentials to the account of a test. The first line of a client contains
 * its credentials. If there are none, a user is added. Other clients keep their own credentials.
 */
import { Transform, type TransformCallback } from 'node:stream';
import { DelayLine } from './delay-line.js';

export interface User {
  readonly user: string;
  readonly pass: string;
}

/** Fields of a CONNECT line that contain credentials. */
const CREDENTIALS = ['user', 'pass', 'auth_token', 'jwt', 'nkey', 'sig'];
const LINE = /^CONNECT (\{.*\})$/i;
const END = '\r\n';
/** Longer than any CONNECT line that a server accepts. */
const LINE_MAX = 65_536;
/** The first byte of a client that starts with TLS, whose data cannot be read. */
const TLS = 0x16;

export class Admission extends Transform {
  readonly #user: User | null;
  readonly #line: DelayLine;
  /** The part of the first line received so far; null: the line is complete. */
  #first: Buffer | null = Buffer.alloc(0);

  /**
   * @param user  null: clients without credentials are not admitted
   * @param delayMs  how long each piece is delayed
   */
  constructor(user: User | null, delayMs: () => number = () => 0) {
    super();
    this.#user = user;
    this.#line = new DelayLine(delayMs);
  }

  override _transform(chunk: Buffer, _: BufferEncoding, done: TransformCallback): void {
    const pass = (bytes: Buffer): void => {
      this.#line.send(bytes, (late) => this.push(late), done);
    };
    if (this.#first === null || this.#user === null) return pass(chunk);
    const line = Buffer.concat([this.#first, chunk]);
    this.#first = line;
    const end = line.indexOf(END);
    const isEndless = line[0] === TLS || line.length > LINE_MAX;
    if (end === -1 && !isEndless) return done();
    this.#first = null;
    if (isEndless) return pass(line);
    const first = admitted(line.toString('utf8', 0, end), this.#user);
    pass(Buffer.concat([Buffer.from(first), line.subarray(end)]));
  }

  override _flush(done: TransformCallback): void {
    this.#line.end(done);
  }
}

/** Adds a user to the line if it has no credentials. */
export function admitted(line: string, user: User): string {
  const [, json = ''] = LINE.exec(line) ?? [];
  try {
    const said = JSON.parse(json) as Readonly<Record<string, unknown>>;
    // Some clients send a field that they do not use as null or as an empty text.
    return CREDENTIALS.some((field) => Boolean(said[field]))
      ? line
      : `CONNECT ${JSON.stringify({ ...said, ...user })}`;
  } catch {
    return line;
  }
}
