import { request } from 'node:http';
import { gzipSync } from 'node:zlib';
import axe from 'axe-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bundle } from '../../scripts/build-page.ts';
import { type Running, run, start } from '../cli/support.ts';
import { undo } from '../support/undo.ts';
import { launchChromium } from './browser.ts';
import { startDev, Viewer } from './viewer.ts';

let dev: Running;
let browser: Browser;
let page: Page;
let viewer: Viewer;
let url: URL;
let env: Record<string, string>;
const problems: string[] = [];

beforeAll(async () => {
  [browser, { dev, url, env }] = await Promise.all([launchChromium(), startDev()]);
  expect(await run(['write', 'seats.1A', 'carol'], { env })).toMatchObject({ code: 0 });
  page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.on('console', (message) => problems.push(message.text()));
  page.on('pageerror', (error) => problems.push(String(error)));
  viewer = new Viewer(page);
  await viewer.open(url);
});

afterAll(async () => {
  await browser?.close();
  dev?.process.kill('SIGTERM');
  await dev?.ended;
});

test('the first screen shows what was written before the page was opened, and how to kill a member', async () => {
  const written = page.getByRole('listitem').filter({ hasText: 'seats.1A carol' });
  for (const shown of [written.last(), page.getByRole('button', { name: 'Kill n2' })]) {
    const box = await shown.boundingBox();
    expect(box && box.y + box.height).toBeLessThan(800);
  }
});

test('a write that loses to an earlier one shows the value as decided', async () => {
  await run(['write', 'seats.1A', 'dave'], { env });
  await page.getByText('carol is decided.').waitFor();
});

test('a write by the command line shows up, with its messages and what came of it', async () => {
  expect(await run(['write', 'seats.14C', 'alice'], { env })).toMatchObject({ code: 0 });
  await page.getByRole('button', { name: 'write seats.14C alice won' }).waitFor();
  await page.getByText('A client asks n1 to write “alice” to seats.14C.').waitFor();
  await page.getByText('n1 asks n2 and n3 to accept “alice”').waitFor();
  await page.getByRole('list', { name: 'What clients asked' }).getByText('won').waitFor();
  await page.getByText('alice is decided.').waitFor();
  await page.locator('[data-member=n1] .cartouche.decided').getByText('alice').waitFor();
});

test('the first click, also a double one, is one write of a register that README has left free', async () => {
  const register = await page.getByLabel('Register', { exact: true }).inputValue();
  expect(register).not.toBe('seats.14C');
  await page.getByRole('button', { name: 'Write', exact: true }).dblclick();
  await page.getByRole('button', { name: `write ${register} alice won` }).waitFor();
  await page.getByText(`A majority has accepted “alice”, so ${register} is decided`).first().waitFor();
  expect((await viewer.requests()).filter((line) => line.includes(register))).toHaveLength(1);
});

test('a message that has arrived is there again when time goes back', async () => {
  const messages = page.locator('[data-message]');
  const stepUntil = async (key: string, isThere: boolean) => {
    while ((await messages.count()) > 0 !== isThere) await page.keyboard.press(key);
  };
  await stepUntil('ArrowLeft', true);
  const id = await messages.first().getAttribute('data-message');
  await stepUntil('ArrowRight', false);
  await stepUntil('ArrowLeft', true);
  expect(await messages.evaluateAll((all) => all.map((one) => one.getAttribute('data-message')))).toContain(id);
  await page.keyboard.press('l');
});

test('a click kills the home, the next write wins all the same, and the page says who stood in', async () => {
  await page.locator('[data-member=n1]').click();
  await page.getByRole('button', { name: 'Kill n1' }).click();
  await page.getByText('n1 is down.').waitFor();
  await page.getByRole('region', { name: 'Details' }).getByText('not known', { exact: true }).waitFor();
  expect(await run(['write', 'seats.15A', 'bob'], { env })).toMatchObject({ code: 0 });
  await page
    .getByText(/^n[23] takes the writes, in (one round trip|two round trips)\.$/)
    .first()
    .waitFor();
  await page.getByText(/A client asks n[23] to write “bob”/).waitFor();
  await page.getByRole('button', { name: 'Start n1' }).click();
  await page.getByText('3 of 3 members serve').waitFor();
  await page.locator('[data-member=n1] .decided').getByText('bob').waitFor();
});

test('a member that is cut off is connected again', async () => {
  await page.getByRole('button', { name: 'Cut n3 off' }).click();
  await page.getByText('n3 is cut off from the others.').waitFor();
  await page.getByRole('button', { name: 'Connect n3' }).click();
  await page.getByText('No member is cut off any more.').waitFor();
});

test('a paused member neither hears nor speaks until it is resumed', async () => {
  await page.getByRole('button', { name: 'Pause n3' }).click();
  await page.getByText('n3 is paused').waitFor();
  await page.getByRole('button', { name: 'Resume n3' }).click();
  await page.getByText('3 of 3 members serve').waitFor();
});

test('a write without a majority is unknown, and its retry wins', async () => {
  await viewer.press('Kill n2');
  await viewer.press('Kill n3');
  await page.getByText('1 of 3 members serve, no majority').waitFor();
  // A member that is still handing over the writes refuses them.
  await expect.poll(() => viewer.write('seats.16A', 'erin')).toMatch(/is unknown.*same operation id/);
  await page.getByText('erin is accepted by 1 of 3.').waitFor();
  await viewer.press('Start n2');
  await viewer.press('Start n3');
  await page.getByText(/3 of 3 members serve$/).waitFor();
  await viewer.press('Retry to settle it');
  await page.getByText('Your write won').waitFor();
  const listed = async () => (await viewer.requests()).filter((line) => line.includes('seats.16A'));
  await expect.poll(listed).toEqual(['write seats.16A erin won']);
});

test('a second tab adds no requests', async () => {
  const before = await viewer.requests();
  const tab = await browser.newPage();
  undo.add(() => tab.close());
  await new Viewer(tab).open(url);
  // Its reads would be listed before this one.
  await viewer.press('Read');
  await expect.poll(() => viewer.requests()).toEqual(['read seats.16A decided erin', ...before.slice(0, 3)]);
});

test('the keyboard reaches the members, closes their details, and keeps its place after a kill', async () => {
  const focused = page.locator(':focus');
  await page.getByRole('button', { name: 'Only this register' }).press('Tab');
  expect(await focused.getAttribute('data-member')).toBe('n1');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Close the details' }).press('Escape');
  await page.getByRole('region', { name: 'Details' }).waitFor({ state: 'detached' });
  expect(await focused.getAttribute('data-member')).toBe('n1');
  await page.getByRole('button', { name: 'Kill n3' }).press('Enter');
  await focused.getByText('Start n3').press('Enter');
  await focused.getByText('Kill n3').waitFor();
  await page.getByRole('slider', { name: 'Slow motion' }).press('PageUp');
  const slowdown = await page.locator('.speed').innerText();
  await page.keyboard.press('ArrowRight');
  await expect.poll(() => page.locator('.speed').innerText()).not.toBe(slowdown);
  await page.keyboard.press('Home');
  await page.getByText('3 of 3 members serve').waitFor();
});

/** Sends an action as something other than the page would. */
function act(headers: Record<string, string>): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const asked = request(new URL('act', url), { method: 'POST', headers }, (answer) =>
      resolve(answer.resume().statusCode),
    );
    asked.on('error', reject).end(JSON.stringify({ type: 'kill', target: 'n2' }));
  });
}

test('nobody acts without the token, from another site, or under another name', async () => {
  const authorization = `Bearer ${url.hash.slice(1)}`;
  const printed = dev.printed().length;
  expect(await act({})).toBe(403);
  expect(await act({ authorization: 'Bearer guessed' })).toBe(403);
  expect(await act({ authorization, origin: 'http://example.org' })).toBe(403);
  expect(await act({ authorization, host: 'example.org' })).toBe(403);
  expect(dev.printed().slice(printed)).not.toMatch(/n2 \| it was killed/);
});

test('the page is one small file that may load nothing from elsewhere', async () => {
  const answer = await fetch(new URL('/', url));
  const policy = answer.headers.get('content-security-policy');
  expect(policy).toMatch(/^default-src 'self'; script-src 'sha256-[^']+'; style-src 'sha256-[^']+';/);
  expect(gzipSync(await answer.text()).length).toBeLessThan(150_000);
  // Chromium tells the console of everything that the policy forbids.
  expect(problems).toEqual([]);
});

test('nothing that needs Node gets into the page', async () => {
  await expect(bundle('../src/store/files.ts')).rejects.toThrow(/node:/);
});

/** Returns the status of each request for names and values that lacks the token of the address. */
function statusesWithoutToken(address: URL): Promise<number[]> {
  const guessed = 'x'.repeat(address.hash.length - 1);
  const answers = ['earlier', 'events'].flatMap((path) => [
    fetch(new URL(path, address)),
    fetch(new URL(`${path}?token=${guessed}`, address)),
    fetch(new URL(path, address), { headers: { authorization: `Bearer ${guessed}` } }),
  ]);
  return Promise.all(answers.map(async (answer) => (await answer).status));
}

test('nobody sees names or values without the token', async () => {
  expect(new Set(await statusesWithoutToken(url))).toEqual(new Set([403]));
});

test('the page of stele page needs a token of its own, and may only look', async () => {
  const looking = start(['page', '--http', '127.0.0.1:0'], env);
  undo.add(() => looking.process.kill('SIGKILL'));
  const address = new URL((await looking.untilPrinted(/http:\S+(?=\n)/))[0]);
  expect(new Set(await statusesWithoutToken(address))).toEqual(new Set([403]));
  const tab = await browser.newPage();
  undo.add(() => tab.close());
  await tab.goto(`${address.origin}/${url.hash}`);
  await tab.getByRole('alert').getByText('Open the whole address').waitFor();
  await tab.goto(address.href);
  await tab.getByText('A running cluster').waitFor();
  await tab.getByRole('listitem').filter({ hasText: 'seats.1A carol' }).last().waitFor();
  const headers = { authorization: `Bearer ${address.hash.slice(1)}` };
  expect(await fetch(new URL('act', address), { method: 'POST', headers, body: '{}' })).toMatchObject({ status: 403 });
  looking.process.kill('SIGTERM');
  expect(await looking.ended).toMatchObject({ code: 0 });
});

test.each([
  ['light', 1280],
  ['dark', 390],
] as const)('axe finds nothing wrong in %s colours at %i pixels', async (colorScheme, width) => {
  await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
  await page.setViewportSize({ width, height: 800 });
  await page.evaluate(axe.source);
  const violations = await page.evaluate(
    'axe.run().then((found) => found.violations.map(({ id, nodes }) => [id, nodes[0].html]))',
  );
  expect(violations).toEqual([]);
  expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0);
});

test('the stories link back to the cluster, and the page says when that has ended', async () => {
  await page.getByRole('link', { name: 'Paxos, step by step' }).click();
  await page.getByRole('link', { name: 'Back to the cluster' }).click();
  await page.getByText('A running cluster: 3 of 3').waitFor();
  dev.process.kill('SIGTERM');
  await page.getByRole('alert').getByText('The connection to stele is lost').waitFor();
  await expect.poll(async () => (await viewer.members()).stones).toEqual(['silent', 'silent', 'silent']);
  expect(await page.getByRole('button', { name: 'Write', exact: true }).isDisabled()).toBe(true);
});
