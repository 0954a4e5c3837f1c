import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { type Browser, chromium, type Page } from 'playwright-core';

const ROOT = join(import.meta.dirname, '..');
const PORT = '14222';

interface Picture {
  readonly name: string;
  readonly colorScheme: 'light' | 'dark';
  readonly width: number;
  readonly height: number;
  /** Brings the page to what is to be seen. */
  readonly arrange: (page: Page) => Promise<void>;
}

const WIDE = { width: 1280, height: 800 };
const PICTURES: readonly Picture[] = [
  { name: 'page-light', colorScheme: 'light', ...WIDE, arrange: untilAccept },
  { name: 'page-dark', colorScheme: 'dark', ...WIDE, arrange: untilAccept },
  { name: 'page-order', colorScheme: 'light', ...WIDE, arrange: showOrder },
];

// Photographs the page of a real cluster whose home was killed, for the documentation.
const data = await mkdtemp(join(tmpdir(), 'stele-pictures-'));
const arguments_ = ['--import', 'tsx', 'src/cli/main.ts', 'dev', '--port', PORT, '--data', data];
const dev = spawn(process.execPath, arguments_, { cwd: ROOT, stdio: ['ignore', 'pipe', 'inherit'] });
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
try {
  const url = await addressOf(dev.stdout);
  await play(browser, url);
  for (const picture of PICTURES) await photograph(browser, url, picture);
} finally {
  await browser.close();
  dev.kill('SIGTERM');
  await once(dev, 'close');
  await rm(data, { recursive: true });
}

async function addressOf(output: NodeJS.ReadableStream): Promise<string> {
  for await (const line of createInterface({ input: output })) {
    const [url] = /http:\S+#\S+/.exec(line) ?? [];
    if (url !== undefined) {
      output.resume();
      return url;
    }
  }
  throw new Error('stele dev ended without a page.');
}

/** Writes a register, kills the home, and writes another one. */
async function play(browser: Browser, url: string): Promise<void> {
  const page = await browser.newPage();
  await page.goto(url);
  await page.getByText('3 of 3 members serve').waitFor();
  await write(page, 'seats.14C', 'alice');
  await page.getByRole('button', { name: 'Kill n1' }).click();
  await page
    .getByText(/^n2 takes the writes, in/)
    .first()
    .waitFor();
  await write(page, 'seats.15A', 'bob');
  await page.close();
}

async function write(page: Page, register: string, value: string): Promise<void> {
  await page.getByLabel('Register', { exact: true }).fill(register);
  await page.getByLabel('Value', { exact: true }).fill(value);
  await page.getByRole('button', { name: 'Write', exact: true }).click();
  await page.getByRole('button', { name: `write ${register} ${value} won` }).waitFor();
}

/** Goes to the moment at which the stand-in asks the others to accept the value. */
async function untilAccept(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'write seats.15A bob won' }).click();
  await page.keyboard.press(' ');
  while ((await page.locator('.token.accept').count()) === 0) await page.keyboard.press('ArrowRight');
}

async function showOrder(page: Page): Promise<void> {
  await untilAccept(page);
  await page.getByRole('button', { name: 'Order' }).click();
}

async function photograph(browser: Browser, url: string, picture: Picture): Promise<void> {
  const { name, colorScheme, width, height, arrange } = picture;
  // Without motion each message stands in the middle of its way.
  const page = await browser.newPage({
    colorScheme,
    viewport: { width, height },
    deviceScaleFactor: 1.5,
    reducedMotion: 'reduce',
  });
  await page.goto(url);
  await arrange(page);
  await page.evaluate('document.activeElement.blur()');
  await page.evaluate('scrollTo(0, 0)');
  await writeFile(join(ROOT, 'docs/figures', `${name}.webp`), await packed(page, await page.screenshot()));
  await page.close();
  console.log(`docs/figures/${name}.webp`);
}

/** Has the browser pack a picture as WebP, which takes a quarter of the room. */
async function packed(page: Page, png: Buffer): Promise<Buffer> {
  await page.goto('about:blank');
  const url: string = await page.evaluate(`(async () => {
    const image = new Image();
    image.src = 'data:image/png;base64,${png.toString('base64')}';
    await image.decode();
    const canvas = document.createElement('canvas');
    Object.assign(canvas, { width: image.width, height: image.height }).getContext('2d').drawImage(image, 0, 0);
    return canvas.toDataURL('image/webp', 0.9);
  })()`);
  return Buffer.from(url.replace(/^.*,/, ''), 'base64');
}
