/**
 * Passes HTTP requests on to a service, as a load balancer does. Each request and each response is a
 * step of the service, like a NATS request and its reply.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import {
  Agent,
  createServer,
  request,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { ClientObserver } from '../proxy/client-observer.js';
import { digestOf } from '../proxy/digest.js';
import { HTTP, type Step } from '../proxy/traffic.js';
import { KeptConnection } from './kept-connection.js';

/** In a response that lockstep has made in place of the service. */
export const FAILURE_HEADER = 'lockstep-failure';

/** `refused`: the service has not seen the request. `broken`: it may have. */
export type Failure = 'refused' | 'broken' | 'tooLarge';

const STATUSES: Readonly<Record<Failure, number>> = { refused: 503, broken: 502, tooLarge: 413 };
export const BODY_MAX_BYTES = 64 * 1_048_576;
/** They describe one connection, and the body is passed on whole. */
const HOP_HEADERS = /^(connection|keep-alive|transfer-encoding|upgrade|expect)$/i;
const STREAMED_AFTER_MS = 10;

interface Whole {
  readonly head: IncomingMessage;
  readonly body: Buffer;
  /** The time from its head to its end. */
  readonly lengthMs: number;
}

/** The way of one request to the service. */
interface Route {
  readonly port: number;
  readonly agent: Agent;
  readonly kept: KeptConnection;
}

/** The service on a port. */
export interface Owner {
  readonly observer: ClientObserver;
  /** Which of its ports that is, from 1. */
  readonly door: number;
}

/** @param ownerOf  null: no service has been started on the port */
export function createGateway(port: number, ownerOf: () => Owner | null): Server {
  const kept = new KeptConnection();
  return createServer({ noDelay: true, keepAliveTimeout: 0, requestTimeout: 0 }, (asked, out) => {
    const agent = new Agent({ keepAlive: true });
    void forward(asked, out, { port, agent, kept }, ownerOf()).then((result) => {
      kept.onDone(agent, typeof result === 'string' ? null : result.head);
      respond(out, result);
    });
  }).once('close', () => kept[Symbol.dispose]());
}

export function subjectOf(method: string, path: string): string {
  const tokens = path.split('/').flatMap((each) => each.replaceAll(/[.*>]/g, '_') || []);
  return ['http', method, ...tokens].join('.');
}

/** The query, the headers and the body stay out of it. */
function stepOf(method: string, target: string, body: Uint8Array): Omit<Step, 'service'> {
  const [path = ''] = target.split('?', 1);
  return {
    kind: 'request',
    label: `request ${digestOf(target, body)} to ${method} ${path}`,
    subject: subjectOf(method, path),
    subscription: HTTP,
  };
}

async function forward(
  asked: IncomingMessage,
  out: ServerResponse,
  { port, agent, kept }: Route,
  owner: Owner | null,
): Promise<Whole | Failure> {
  const given = await readWhole(asked);
  if (typeof given === 'string') return given;
  if (owner === null) return 'refused';
  const { observer, door } = owner;
  const { method = 'GET', url: path = '/' } = asked;
  const step = {
    ...stepOf(method, path, given.body),
    door,
    requestId: randomUUID(),
    // The port differs in each trial.
    headersDigest: digestOf(
      JSON.stringify({ ...asked.headers, host: asked.headers.host?.replace(/:\d+$/, '') }),
    ),
  };
  const length = given.body.length > 0 && asked.headers['content-length'] === undefined;
  const headers = [
    ...endToEnd(asked),
    ...(length ? ['Content-Length', `${given.body.length}`] : []),
  ];
  const sent = request({ host: 'localhost', port, method, path, headers, agent });
  sent.on('error', () => undefined);
  out.once('close', () => sent.destroy());
  const head = once(sent, 'response').then(
    ([response]) => readWhole(response as IncomingMessage),
    (): Failure => 'broken',
  );
  const isConnected = new Promise<boolean>((resolve) => {
    sent.once('socket', (socket) => socket.once('connect', () => resolve(true)));
    sent.once('close', () => resolve(false));
  });
  if (!(await isConnected)) return 'refused';
  kept.onConnected(agent);
  const { process } = observer;
  observer.receive(step, { isOpen: true });
  sent.end(given.body);
  const response = await head;
  if (process.isEnded) return 'broken';
  const isServed = typeof response !== 'string' && response.head.statusCode! < 500;
  const streamed = isServed && response.lengthMs > STREAMED_AFTER_MS && { isStreamed: true };
  const outcome = isServed && outcomeOf(response.head.statusCode!);
  const kind = isServed ? 'reply' : 'error';
  const passes = observer.finish({ ...step, ...streamed, ...outcome, kind }, { isOpen: true });
  return passes ? response : 'broken';
}

function outcomeOf(code: number): Pick<Step, 'status' | 'rejection'> {
  const status = String(code);
  return code < 400 ? { status } : { status, rejection: code === 429 ? 'busy' : 'invalid' };
}

async function readWhole(head: IncomingMessage): Promise<Whole | Failure> {
  const fromMs = performance.now();
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of head.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > BODY_MAX_BYTES) return 'tooLarge';
      chunks.push(chunk);
    }
  } catch {
    return 'broken';
  }
  return { head, body: Buffer.concat(chunks), lengthMs: performance.now() - fromMs };
}

function respond(out: ServerResponse, result: Whole | Failure): void {
  if (typeof result === 'string')
    out.writeHead(STATUSES[result], { [FAILURE_HEADER]: result, connection: 'close' }).end();
  else out.writeHead(result.head.statusCode!, endToEnd(result.head)).end(result.body);
}

function endToEnd({ rawHeaders }: IncomingMessage): string[] {
  return rawHeaders.filter((_, at) => !HOP_HEADERS.test(rawHeaders[at - (at % 2)]!));
}
