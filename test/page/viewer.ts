import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { type Running, start } from '../cli/support.ts';
import { freePort, temporaryDirectory } from '../support/host.ts';

export interface DevCluster {
  readonly dev: Running;
  /** The printed address of its viewer. */
  readonly url: URL;
  /** Points other commands to it. */
  readonly env: Record<string, string>;
}

/** Starts `stele dev`. The caller ends it. */
export async function startDev(): Promise<DevCluster> {
  const port = await freePort();
  const dev = start(['dev', '--port', String(port), '--data', join(await temporaryDirectory(), 'cluster')]);
  const [address] = await dev.untilPrinted(/http:\S+#\S+(?=\n)/);
  return { dev, url: new URL(address), env: { STELE_NATS: `nats://127.0.0.1:${port}` } };
}

/** Uses the viewer as its reader does, and reads what it says. */
export class Viewer {
  readonly page: Page;

  constructor(page: Page) {
    this.page = page;
  }

  async open(url: URL): Promise<void> {
    await this.page.goto(url.href);
    await this.page.getByText('3 of 3 members serve').waitFor();
    // As fast as life. Otherwise each write would be told for seconds.
    for (let times = 0; times < 10; times += 1) await this.page.keyboard.press(']');
  }

  async press(name: string): Promise<void> {
    await this.page.getByRole('button', { name, exact: true }).click();
  }

  /** Resolves with the page's sentence on the outcome. */
  async write(register: string, value: string): Promise<string> {
    await this.page.getByLabel('Register', { exact: true }).fill(register);
    await this.page.getByLabel('Value', { exact: true }).fill(value);
    await Promise.all([this.page.waitForResponse('**/act'), this.press('Write')]);
    return await this.page.locator('.answer', { hasNotText: 'waits' }).innerText();
  }

  /** Returns the header's count, and the word on each stone. */
  async members(): Promise<{ summary: string; stones: string[] }> {
    const summary = await this.page.locator('.top p').innerText();
    return { summary, stones: await this.page.locator('.stone .stage').allTextContents() };
  }

  async requests(): Promise<string[]> {
    const lines = await this.page.locator('.latest li').allTextContents();
    return lines.map((line) => line.replaceAll(/\s+/g, ' ').trim());
  }

  /** Returns the verdict on a register that is among the latest requests, and the value that each stone has as decided. */
  async register(name: string): Promise<{ verdict: string; stones: (string | undefined)[] }> {
    const { page } = this;
    await page.locator('.latest button').filter({ hasText: name }).first().click();
    const pin = page.getByRole('button', { name: 'Only this register' });
    if ((await pin.getAttribute('aria-pressed')) === 'false') await pin.click();
    await page.keyboard.press('l');
    const stones = await page.locator('.stone').all();
    const values = await Promise.all(stones.map((stone) => stone.locator('.decided text').allTextContents()));
    return { verdict: await page.locator('.verdict p').innerText(), stones: values.map(([value]) => value) };
  }
}
