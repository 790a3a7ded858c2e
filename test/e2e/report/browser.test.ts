/** The HTML report in a real Chromium, from a file on disk and without a network. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import axe, { type AxeResults } from 'axe-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { benchData } from '../../../src/bench/page.js';
import type { BenchResult } from '../../../src/bench/types.js';
import { renderPage } from '../../../src/report/html/document.js';
import { findChromium, launchChromium } from '../../support/browser.js';
import {
  BOOKED_TWICE,
  FROZEN,
  LOST,
  MID_SKIP,
  stalledEnd,
  SERVICE_TEST,
  reportOf,
} from '../../support/html-report.js';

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

  async function brokenRules(): Promise<string[]> {
    await page.evaluate(axe.source);
    const { violations } = await page.evaluate<AxeResults>('axe.run()');
    return violations.map(({ id }) => id);
  }

  it('lanes, faults and findings are as many as in the events, and the console is silent', async () => {
    expect(await count('[data-lane^="r"]')).toBe(2);
    expect(await count('[data-lane="skips"] .skip')).toBe(1);
    expect(await count('[data-fault]')).toBe(1);
    expect(await count('[data-listed]')).toBe(2);
    expect(await count('[data-finding]')).toBe(1);
    expect(await page.locator('.verdict').textContent()).toBe('violated');
    expect(await page.locator('h1').textContent()).toBe('a <b>lost</b> message');
    expect(logged).toEqual([]);
  });

  it('opens at the finding; the keyboard and a click on a fault lead elsewhere', async () => {
    const moment = page.locator('[aria-live] h2');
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

  it('the table lists the faults by their time, and then those without one', async () => {
    const report = reportOf(LOST);
    const faults = [
      { id: 'never', state: 'uncovered', fromMs: 0 },
      { id: 'late', state: 'installed', fromMs: 2_000 },
      { id: 'early', state: 'installed', fromMs: 1_000 },
    ].map((each) => ({ ...report.faults[0]!, ...each }));
    writeFileSync(file, renderPage({ ...report, faults }));
    await page.reload();
    const rows = await page.locator('[data-listed]').all();
    const ids = await Promise.all(rows.map((row) => row.getAttribute('data-listed')));
    expect(ids).toEqual(['early', 'late', 'never']);
  });

  it.each([
    { width: 1_280, height: 720 },
    { width: 500, height: 720 },
  ])('a refused skip is on the first screen at $width px', async (size) => {
    await page.setViewportSize(size);
    writeFileSync(file, renderPage(reportOf(MID_SKIP)));
    await page.reload();
    const rows = await page.locator('.skip-list li').allInnerTexts();
    expect(rows.map((row) => row.split(/\n+/))).toEqual([
      ['600 ms', 'r1, term 1', '25,001 to 35,000', 'accepted'],
      [
        '605 ms',
        'r1, term 1',
        '35,001 to 45,000',
        'refused (transferring), cursor rolled back to 25,000',
      ],
      ['620 ms', 'r2, term 2', '35,001 to 45,000', 'accepted: the next leader continues here'],
    ]);
    const last = (await page.locator('.skip-list .outcome').last().boundingBox())!;
    expect(last.y + last.height).toBeLessThan(size.height);
    await page.waitForFunction('document.documentElement.scrollWidth <= innerWidth');
    expect(await page.locator('.on-skip').textContent()).toBe('2 batches accepted, 1 refused');
    expect(await brokenRules()).toEqual([]);
  });

  it.each([
    { width: 1_280, height: 720, colorScheme: 'light' },
    { width: 500, height: 720, colorScheme: 'dark' },
  ] as const)("a message's story is on the first screen at $width px", async (screen) => {
    const { width, height, colorScheme } = screen;
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    writeFileSync(file, renderPage(reportOf(BOOKED_TWICE)));
    await page.reload();
    const lane = page.locator('[data-lane="lockstep-service"]');
    await page.waitForFunction('document.querySelector(".lanes svg").clientWidth > 320');
    expect(await lane.locator('.what').allTextContents()).toEqual([
      'delivered',
      'logged “booked <b>c</b>”',
      'ack lost',
      'killed',
      'delivered again',
      expect.stringMatching(/^logged “booked c again.*…”$/),
      'acknowledged',
    ]);
    const boxes = await page.evaluate<Record<'left' | 'right' | 'top' | 'bottom', number>[]>(
      `[...document.querySelectorAll('[data-lane="lockstep-service"] text')]
        .map((text) => text.getBoundingClientRect().toJSON())`,
    );
    const picture = (await page.locator('.lanes svg').boundingBox())!;
    for (const box of boxes) {
      const { left, right, top, bottom } = box;
      const touched = boxes.filter(
        (other) =>
          other.left < right && left < other.right && other.top < bottom && top < other.bottom,
      );
      expect(touched).toEqual([box]);
      expect(right).toBeLessThanOrEqual(picture.x + picture.width);
      expect(bottom).toBeLessThan(height);
    }
    const table = (await page.locator('.trace table').boundingBox())!;
    expect(table.x + table.width).toBeLessThanOrEqual(width);
    expect(await page.locator('header pre').textContent()).toMatch(/expected c once$/);
    expect(await page.locator('.after-story').textContent()).toMatch(/^and a long.*vitest run a$/s);
    expect(await brokenRules()).toEqual([]);
  });

  it('a long name is wrapped, not cut', async () => {
    const named = SERVICE_TEST.map((event) =>
      event['slot'] === 'shop' ? { ...event, slot: 'lockstep-service' } : event,
    );
    writeFileSync(file, renderPage(reportOf(named)));
    await page.reload();
    const lines = page.locator('[data-lane="lockstep-service"] tspan');
    expect(await lines.allTextContents()).toEqual(['lockstep-', 'service']);
  });

  it('a benchmark: a chart for each fault, with a bar for each measured part', async () => {
    const stored = readFileSync('results/bench.json', 'utf8');
    const result = JSON.parse(stored) as BenchResult;
    const heading = { who: 'a <b>cluster</b>', remarks: [], earlier: '' };
    writeFileSync(file, renderPage(benchData(result, heading)));
    await page.reload();
    await page.locator('.latency svg').last().waitFor();
    const parts = result.faults.flatMap(({ timeline }) => timeline.slowestMs);
    expect(await page.locator('h1').textContent()).toBe('Benchmark: a <b>cluster</b>');
    expect(await page.locator('h3').allTextContents()).toContain('step-down');
    expect(await count('.latency svg')).toBe(result.faults.length);
    expect(await count('.slowest')).toBe(parts.filter((ms) => ms !== null).length);
    expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
    expect(await brokenRules()).toEqual([]);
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
    expect(await brokenRules()).toEqual([]);
    expect(logged).toEqual([]);
  });
});
