/**
 * The HTML report as one text: style, program and the data of the run, nothing from elsewhere. The
 * page may run this one program only, so that no text of a run can become one.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { LockstepError } from '../../base/errors.js';
import type { PageData } from './types.js';

/** Reports of every release have this element, so it identifies them. */
const DATA_ELEMENT = '<script id="story"';

/** Whether the text is a report of any release. */
export function isPage(text: string): boolean {
  return text.includes(DATA_ELEMENT);
}

export function renderPage(report: PageData): string {
  const program = part('page.js');
  const allowed = `'sha256-${createHash('sha256').update(program).digest('base64')}'`;
  const policy = `default-src 'none'; style-src 'unsafe-inline'; script-src ${allowed}`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escaped(titleOf(report))}</title>
<style>${part('page.css')}</style>
</head>
<body>
<noscript>This report needs JavaScript. Allow scripts for this file.</noscript>
${DATA_ELEMENT} type="application/json">${jsonInPage(report)}</script>
<script>${program}</script>
</body>
</html>
`;
}

function titleOf({ name, verdict }: PageData): string {
  return `${verdict ?? 'not finished'}: ${name || 'lockstep'}`;
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

/** No text in it can end the element that it stands in. */
function jsonInPage(value: unknown): string {
  return JSON.stringify(value, roundedNumbers).replaceAll('<', '\\u003c');
}

/** Microseconds are as fine as anything in the page. */
function roundedNumbers(_key: string, value: unknown): unknown {
  return typeof value === 'number' ? Math.round(value * 1_000) / 1_000 : value;
}

/** A built part of the page, also when this file itself runs from its source. */
function part(name: string): string {
  const folder = import.meta.url.endsWith('.ts') ? '../../../dist/page' : '../../../page';
  const file = new URL(`${folder}/${name}`, import.meta.url);
  if (existsSync(file)) return readFileSync(file, 'utf8');
  throw new LockstepError('harness', `${name} of the HTML report is not built: npm run build`);
}
