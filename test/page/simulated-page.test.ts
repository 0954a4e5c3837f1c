import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hashOf } from '../../page/simulated/hash.ts';
import { runScenario } from '../../page/simulated/run.ts';
import { buildPage, STAND_INS } from '../../scripts/build-page.ts';
import { quorumOf } from '../faults/simulation/controls/seeded-bugs.ts';
import { writeFailure } from '../faults/simulation/failure-recording.ts';
import { drawOptions } from '../faults/simulation/options.ts';
import { simulate } from '../faults/simulation/simulate.ts';
import { launchChromium } from './browser.ts';

const RUNS = [
  { scenario: 'duel', seed: 17 },
  { scenario: 'members-change', seed: 3 },
  { scenario: 'home-dies', seed: 5 },
];

let browser: Browser;
let directory: string;
let file: string;
const problems: string[] = [];

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stele-page-'));
  file = join(directory, 'index.html');
  await writeFile(file, await buildPage());
  browser = await launchChromium();
});

afterAll(async () => {
  await browser?.close();
  await rm(directory, { recursive: true, force: true });
});

/** Opens a file in a browser that has no network. */
async function open(path: string, query = ''): Promise<Page> {
  const context = await browser.newContext({ offline: true, reducedMotion: 'reduce' });
  const page = await context.newPage();
  page.on('console', (message) => problems.push(message.text()));
  page.on('pageerror', (error) => problems.push(String(error)));
  await page.goto(`${pathToFileURL(path)}${query}`);
  return page;
}

test('a seed gives the same events in Node and in Chromium', async () => {
  const bundle = await build({
    stdin: {
      contents: "export * from './run.ts'; export * from './hash.ts';",
      resolveDir: join(import.meta.dirname, '../../page/simulated'),
    },
    alias: STAND_INS,
    ...{ platform: 'browser', format: 'iife', globalName: 'simulated', bundle: true, write: false },
  });
  const page = await browser.newPage();
  await page.addScriptTag({ content: bundle.outputFiles[0]?.text ?? '' });
  const hashes = new Set<string>();
  for (const run of [...RUNS, { scenario: 'duel', seed: 18 }]) {
    const { events } = await runScenario(run);
    const there = await page.evaluate(
      `simulated.runScenario(${JSON.stringify(run)}).then(({ events }) => ({ events, hash: simulated.hashOf(events) }))`,
    );
    expect(there).toEqual({ events, hash: hashOf(events) });
    hashes.add(hashOf(events));
  }
  expect(hashes.size).toBe(4);
});

test('the page tells a scenario sentence by sentence, and what the reader does in the past makes it another run', async () => {
  const page = await open(file, '?scenario=home-vanishes&seed=17');
  const story = page.getByRole('region', { name: 'The story' });
  await story.getByText('Alice has won, but n1 is cut off').waitFor();
  await story.getByRole('button', { name: 'Next' }).click();
  await story.getByText('Bob asks n3').waitFor();
  await page.getByRole('button', { name: 'Pause', exact: true }).click();
  await page.getByRole('button', { name: 'Kill n2' }).click();
  await story.getByText('You have changed the story here.').waitFor();
  await page.getByText('n2 is down.').waitFor();
  await story.getByRole('link', { name: 'A proposer ignores what was accepted before' }).click();
  await story.getByRole('button', { name: 'Sentence 2' }).click();
  await page.getByText('A guarantee is broken').first().waitFor();
});

test('a mistyped story and an ill-formed name are explained, and the keyboard leads to a planted mistake', async () => {
  const page = await open(file, '?scenario=dual');
  await page.getByText('There is no scenario dual.').waitFor();
  await page.getByLabel('Register', { exact: true }).fill('my seat *');
  await page.keyboard.press('Enter');
  await page.getByText('The name of the register is ill-formed').waitFor();
  await page.getByText('planted mistakes').press('Space');
  await page.getByRole('link', { name: 'One member is enough' }).press('Enter');
  await page.getByText('One rule is wrong on purpose.', { exact: true }).waitFor();
});

test('a page from a file begins the tour', async () => {
  const page = await open(file);
  await page.getByText('Three machines have to agree').waitFor();
});

test('a simulation that fails can be seen in the page', async () => {
  const rules = { rules: quorumOf(1) };
  const run = await simulate(drawOptions(1), rules);
  expect(run.violations).not.toEqual([]);
  const failure = await writeFailure(run, rules);
  const page = await open(failure);
  await page.getByRole('region', { name: 'The recording' }).getByText('A check of the simulation failed').waitFor();
  await page.getByRole('slider', { name: 'Moment of the recording' }).press('End');
  await page.getByText('A guarantee is broken').first().waitFor();
  await rm(failure);
});

test('nothing was wrong in the browser', () => {
  expect(problems).toEqual([]);
});
