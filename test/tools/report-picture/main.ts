/** Runs the scenario of `npm start` and saves the top of its HTML report for the README. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { PAGE_FILE } from '../../../src/io/layout.js';
import { launchChromium } from '../../support/browser.js';

const PICTURE = 'docs/report.png';
const VIEWPORT = { width: 1_200, height: 1_000 };

const folder = mkdtempSync(join(tmpdir(), 'lockstep-picture-'));
try {
  const command = ['dist/src/cli/main.js', 'run', 'scenarios/main-job.yaml', '--out-dir', folder];
  execFileSync(process.execPath, command, { stdio: 'inherit' });
  await using browser = await launchChromium();
  const page = await browser.newPage({ viewport: VIEWPORT, deviceScaleFactor: 1.5 });
  await page.goto(pathToFileURL(join(folder, PAGE_FILE)).href);
  // The charts get their size and their legends in the frames after the page has loaded.
  await page.evaluate(
    'new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))',
  );
  const chart = (await page.locator('figure').first().boundingBox())!;
  const clip = { x: 0, y: 0, width: VIEWPORT.width, height: chart.y + chart.height + 16 };
  await page.screenshot({ path: PICTURE, clip, fullPage: true });
  console.log(`picture: ${PICTURE}`);
} finally {
  rmSync(folder, { recursive: true });
}
