import { writeFileSync } from 'node:fs';
import { Argument, Command } from 'commander';
import { apiPage } from './api-page.ts';
import { commandsPage } from './commands-page.ts';
import { settingsPage } from './settings-page.ts';
import { stateCharts } from './state-charts.ts';

const PAGES = {
  api: { file: 'docs/API.md', generate: apiPage },
  commands: { file: 'docs/COMMANDS.md', generate: commandsPage },
  settings: { file: 'docs/SETTINGS.md', generate: settingsPage },
  charts: { file: 'src/node/STATE-CHARTS.md', generate: stateCharts },
};

const { args } = new Command('npm run docs --')
  .description('Writes the pages that are generated from the code.')
  .addArgument(new Argument('[pages...]', 'all by default').choices(Object.keys(PAGES)))
  .parse();

for (const [name, { file, generate }] of Object.entries(PAGES)) {
  if (args.length > 0 && !args.includes(name)) continue;
  writeFileSync(new URL(`../${file}`, import.meta.url), await generate());
  console.log(file);
}
