/** Errors that name the permission which a server does not grant. */
import { LockstepError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';

export type Way = 'publish' | 'subscribe';

/**
 * Error: originRefused, with the subject as detail `forbidden`. The text names the permission to
 * grant, not the subject that was tried, because consumers and inboxes get new names each time.
 */
export function forbidden(way: Way, subject: string): LockstepError {
  const text = `no permission to ${way} to ${plain(grantOf(way, subject))}`;
  return new LockstepError('originRefused', text, { forbidden: subject });
}

/** The form that `verify --permissions` prints. */
function grantOf(way: Way, subject: string): string {
  if (way === 'subscribe') return subject.replace(/\.[^.]+(\.\*)?$/, '.>');
  return subject
    .replace(/(\.CONSUMER\.CREATE\.[^.]+)\.[^.]+$/, '$1.>')
    .replace(/(\.CONSUMER\.DELETE\.[^.]+)\.[^.]+$/, '$1.*');
}
