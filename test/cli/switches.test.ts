import type { Command, Option } from 'commander';
import { expect, test } from 'vitest';
import { tidyEnvironment } from '../../src/cli/environment.ts';
import { createProgram } from '../../src/cli/program.ts';

const optionsOf = ({ options, commands }: Command): Option[] => [...options, ...commands.flatMap(optionsOf)];

test.each(['false', 'False\r', ' 0 ', '"no"\n'])('the variable of every switch leaves it off with %j', async (no) => {
  const switches = optionsOf(await createProgram()).flatMap((option) => (option.isBoolean() && option.envVar) || []);
  const environment = Object.fromEntries(switches.map((variable) => [variable, no]));
  expect(switches).toContain('STELE_JSON');
  tidyEnvironment(environment);
  expect(environment).toEqual({});
});
