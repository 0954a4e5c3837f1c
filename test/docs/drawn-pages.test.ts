import { expect, test } from 'vitest';
import { apiPage } from '../../scripts/api-page.ts';
import { commandsPage } from '../../scripts/commands-page.ts';
import { settingsPage } from '../../scripts/settings-page.ts';
import { stateCharts } from '../../scripts/state-charts.ts';
import { readPage } from './page.ts';

test('the state charts are those of the machines: run `npm run docs` after a change of a machine', () => {
  expect(readPage('src/node/STATE-CHARTS.md')).toBe(stateCharts());
});

test('docs/API.md has the exports and their docstrings: run `npm run docs` after a change of one', () => {
  expect(readPage('docs/API.md')).toBe(apiPage());
});

test('docs/SETTINGS.md has every setting as the code has it: run `npm run docs` after a change of one', () => {
  expect(readPage('docs/SETTINGS.md')).toBe(settingsPage());
});

test('docs/COMMANDS.md has every command as its help has it: run `npm run docs` after a change of one', async () => {
  expect(readPage('docs/COMMANDS.md')).toBe(await commandsPage());
});
