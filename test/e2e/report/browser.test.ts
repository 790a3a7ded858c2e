/** The HTML report in a real Chromium, from a file on disk and without a network. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import axe, { type AxeResults } from 'axe-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { renderPage } from '../../../src/report/html/document.js';
import { findChromium, launchChromium } from '../../support/browser.js';
import { FROZEN, LOST, stalledEnd, SERVICE_TEST, reportOf } from '../../support/html-report.js';

describe.skipIf(findChromium() === null)('page: in a browser', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lockstep-page-'));
  const file = join(folder, 'report.html');
  const logged: string[] = [];
  let browser: Browser;
  let page: Page;

  beforeAll(async () => {
    writeFileSync(file, renderPage(reportOf(LOST)));
    browser = await launchChromium();
    page = await browser.newPage();
    page.on('console', (message) => logged.push(message.text()));
    page.on('pageerror', (error) => logged.push(error.message));
    await page.goto(pathToFileURL(file).href);
  });
  afterAll(async () => {
    await browser.close();
    rmSync(folder, { recursive: true });
  });

  const count = (selector: string): Promise<number> => page.locator(selector).count();

  it('lanes, faults and findings are as many as in the events, and the console is silent', async () => {
    expect(await count('[data-lane]')).toBe(2);
    expect(await count('[data-fault]')).toBe(1);
    expect(await count('[data-listed]')).toBe(2);
    expect(await count('[data-finding]')).toBe(1);
    expect(await page.locator('.verdict').textContent()).toBe('violated');
    expect(await page.locator('h1').textContent()).toBe('a <b>lost</b> message');
    expect(logged).toEqual([]);
  });

  it('opens at the finding; the keyboard and a click on a fault lead elsewhere', async () => {
    const moment = page.locator('h2').first();
    expect(await moment.textContent()).toBe('At 2.9 s');
    await page.getByRole('button', { name: 'kill' }).click();
    expect(await moment.textContent()).toBe('At 2 s');
    await page.getByRole('slider').press('Home');
    expect(await moment.textContent()).toBe('At -100 ms');
  });

  it.each(['light', 'dark'] as const)(
    '%s: no rule of accessibility is broken',
    async (colorScheme) => {
      await page.emulateMedia({ colorScheme });
      await page.evaluate(axe.source);
      const { violations, passes } = await page.evaluate<AxeResults>('axe.run()');
      const found = violations.map(({ id, nodes }) => [id, nodes.map(({ html }) => html)]);
      expect(found).toEqual([]);
      expect(passes.length).toBeGreaterThan(10);
    },
  );

  it('the page fits a small screen', async () => {
    await page.setViewportSize({ width: 380, height: 800 });
    const narrow = await page.waitForFunction('document.documentElement.scrollWidth <= innerWidth');
    expect(await narrow.jsonValue()).toBe(true);
  });

  it('a stalled run: the stall, its cause, the frozen leader and a learner', async () => {
    writeFileSync(file, renderPage(reportOf([...FROZEN, stalledEnd(260)])));
    await page.reload();
    expect(await page.locator('.suspect strong').textContent()).toBe('freeze of r1');
    expect(await page.locator('.result').textContent()).toContain('3 correct messages');
    for (const drawn of ['stall', 'frozen', 'learner'])
      expect(await count(`.lanes .${drawn}`)).toBe(1);
  });

  it('a test of a service: its lanes, faults and calls, and the fault to look at first', async () => {
    writeFileSync(file, renderPage(reportOf(SERVICE_TEST)));
    await page.reload();
    for (const lane of ['shop', 'n1', 'calls']) {
      expect(await count(`[data-lane="${lane}"]`)).toBe(1);
    }
    expect(await count('[data-fault]')).toBe(2);
    expect(await count('[data-finding]')).toBe(1);
    expect(await count('.lanes .call')).toBe(3);
    expect(await page.locator('.suspect strong').textContent()).toBe('kill of shop');
    expect(await page.locator('.label.wrong').textContent()).toBe('read -> []');
    expect(await page.locator('.label.excluding').textContent()).toBe('add 1');
    await page.evaluate(axe.source);
    const { violations } = await page.evaluate<AxeResults>('axe.run()');
    expect(violations.map(({ id }) => id)).toEqual([]);
    expect(logged).toEqual([]);
  });
});
