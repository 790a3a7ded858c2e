/** How a client has to begin TLS with a server. Upstream: opts.go, handshake_first; server.go, createClientEx. */
import { goDurationMs } from '../../base/units.js';
import { settingAt, type Block } from './values.js';

/** On a busy machine, a handshake may not begin within a shorter fallback delay. */
const SAFE_MS = 500;
const AUTO_MS = 50;

/** `either`: the server soon sends its INFO, so a client that begins before it runs a race. */
export type Handshake = 'afterInfo' | 'first' | 'either';

export function handshakeOf(settings: Block): Handshake {
  const given = settingAt(settings, 'tls.handshake_first')?.value;
  if (typeof given !== 'string') return given === true ? 'first' : 'afterInfo';
  if (/^(false|off)$/i.test(given)) return 'afterInfo';
  const fallbackMs = /^auto/i.test(given) ? AUTO_MS : (goDurationMs(given) ?? 0);
  return fallbackMs > 0 && fallbackMs < SAFE_MS ? 'either' : 'first';
}
