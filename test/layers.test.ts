import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, test } from 'vitest';

/*
 * What each part of `src/` may import besides itself: directories with a slash, single files, and packages. `node:`
 * stands for the modules of Node. The first row that fits counts.
 */

const BASE = 'protocol/ common/';

const LAYERS: Record<string, string> = {
  'protocol/': '',
  // The viewer has a stand-in for the checksum.
  'common/formats/journal.ts': `${BASE} zod/mini node:zlib`,
  'common/': 'protocol/ nats zod/mini ../package.json',
  'store/': `${BASE} node: lru-cache sqlite3`,

  // These run in other people's services. A recipe can be copied into one, so it knows only what the library exports.
  'client/': 'common/ lru-cache',
  'index.ts': 'client/ common/contract/',
  'recipes/': 'index.ts lru-cache',
  'testing/': `${BASE} index.ts client/ node/ node: nats`,

  // Only these files of a member know NATS and SQLite. The others know its ports.
  'node/nats/': `${BASE} node: lru-cache nats zod`,
  'node/index.ts node/assemble.ts node/wiring/': `${BASE} node/ store/ node: nats`,
  'node/roles/': `${BASE} xstate`,
  'node/follow/': BASE,
  'node/stream/ node/observe/': `${BASE} node/follow/`,
  'node/cluster/ node/retire/': `${BASE} node/follow/ node/roles/ xstate`,
  'node/': `${BASE} xstate !node/nats/`,

  'cli/': `${BASE} client/ recipes/ node/ store/ node: commander nats pino pino-pretty zod`,
};

const SOURCE = join(import.meta.dirname, '../src');
const IMPORT = /(?:^(?:import|export)\b[^;=]*?\bfrom |^import |\bimport\()'([^']+)'/gm;

/** An entry that begins with `!` is an exception to the others. */
function isAmong(entries: string, target: string): boolean {
  const fits = (entry: string) => (/[/:]$/.test(entry) ? target.startsWith(entry) : target === entry);
  const all = entries.split(' ');
  return all.some(fits) && !all.some((entry) => entry.startsWith('!') && fits(entry.slice(1)));
}

/** Returns the imports that a file may not have. */
function forbiddenIn(file: string, text: string): string[] {
  const layer = Object.entries(LAYERS).find(([files]) => isAmong(files, file));
  if (layer === undefined) return [`${file} is in no layer`];
  return Array.from(text.matchAll(IMPORT), ([, to = '']) => (to.startsWith('.') ? posix.join(file, '..', to) : to))
    .filter((target) => !isAmong(layer.join(' '), target))
    .map((target) => `${file} imports ${target}`);
}

test('each file of the source imports only what its layer may', () => {
  const files = readdirSync(SOURCE, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'));
  expect(files.flatMap((file) => forbiddenIn(file, readFileSync(join(SOURCE, file), 'utf8')))).toEqual([]);
});

test.each([
  ['node/roles/a.ts', "import type {\n  A,\n} from '../../store/open.ts';", 'node/roles/a.ts imports store/open.ts'],
  ['protocol/a.ts', "export * from 'node:fs';", 'protocol/a.ts imports node:fs'],
  ['client/a.ts', "const a = await import('nats');", 'client/a.ts imports nats'],
  ['node/member.ts', "import './nats/transport.ts';", 'node/member.ts imports node/nats/transport.ts'],
  ['other/a.ts', '', 'other/a.ts is in no layer'],
])('a wrong import in %s is found', (file, text, problem) => {
  expect(forbiddenIn(file, text)).toEqual([problem]);
});
