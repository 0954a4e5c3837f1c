import { mkdir, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { expect, test } from 'vitest';
import { steleCommand } from '../../src/cli/dev/own-command.ts';
import { SHIPPED_MAIN } from '../support/command.ts';
import { temporaryDirectory } from '../support/host.ts';

test('the hints of stele dev name a command that another terminal has', async () => {
  const [project, global, elsewhere] = [
    await temporaryDirectory(),
    await temporaryDirectory(),
    await temporaryDirectory(),
  ];
  const ofNpx = join(project, 'node_modules/.bin');
  await mkdir(ofNpx, { recursive: true });
  for (const place of [ofNpx, global]) await writeFile(join(place, 'stele'), '');

  expect(steleCommand(import.meta.dirname, '')).toBe('npx stele');
  expect(steleCommand(join(project, 'src'), ofNpx)).toBe('npx stele');
  expect(steleCommand(elsewhere, [ofNpx, global].join(delimiter))).toBe('stele');
  expect(steleCommand(elsewhere, ofNpx)).toBe(`node "${SHIPPED_MAIN}"`);
});
