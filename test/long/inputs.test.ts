import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryDirectory } from '../support/host.ts';
import { filesLoadedBy, hashOf } from './inputs.ts';
import { STEPS } from './steps.ts';

const FILES = {
  'main.ts': "import './near.ts'; import './list.ts'; import './package.json' with { type: 'json' };",
  'near.ts': "await import('./far.ts');",
  'far.ts': '1',
  'list.ts': '1',
  'other.ts': '1',
  'a.test.ts': '1',
  'package.json': '{ "version": "1" }',
};
const INPUTS = { entries: ['{main,*.test}.ts'], shares: { 'list.ts': 1 } };

test.each([
  ['far.ts', '2', true],
  ['a.test.ts', '2', true],
  ['new.test.ts', '2', true],
  ['other.ts', '2', false],
  ['list.ts', '2', false],
  ['package.json', '{ "version": "2" }', false],
])('a change of %s to %s voids a result: %s', async (file, text, voids) => {
  const root = await temporaryDirectory();
  for (const [name, content] of Object.entries(FILES)) writeFileSync(join(root, name), content);
  const before = hashOf(INPUTS, root);
  expect(hashOf({ ...INPUTS, shares: { 'list.ts': 2 } }, root)).not.toBe(before);
  writeFileSync(join(root, file), text);
  expect(hashOf(INPUTS, root) !== before).toBe(voids);
});

test.each(['explore', 'mutate-protocol', 'mutate-roles'])(
  '%s rests on the protocol, and not on the middleware',
  (name) => {
    const files = filesLoadedBy(STEPS.find((step) => step.name === name)?.inputs?.entries ?? []);
    expect(files).toContain('src/protocol/acceptor.ts');
    expect(files.filter((file) => /^src\/recipes\/http|package\.json/.test(file))).toEqual([]);
  },
);
