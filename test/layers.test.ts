import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, test } from 'vitest';

/*
 * What each part of `src/` may import besides itself: directories with a slash, single files, and packages. `*.ts` stands
 * for the files at the root, except the entry point, and `node:` for the modules of Node. The first row that fits counts.
 */

const RULES = 'protocol/ contract/ *.ts';
const PORTS = `${RULES} timing/`;
const ROLES = `${PORTS} formats/ follow/ core/ xstate`;
const MEMBER = `${ROLES} members/ retire/ observe/ stream/ nats-libraries/ node/`;

const LAYERS: Record<string, string> = {
  // The rules and the data, without any input or output.
  'protocol/': '',
  '*.ts': `${RULES} formats/ ../package.json`,
  'timing/': 'ports.ts',
  'contract/': `${RULES} nats`,
  'formats/': `${RULES} zod/mini`,
  'codec/': RULES,
  'nats-libraries/': 'contract/ timing/ *.ts',

  // A member. It knows its ports, and no adapter.
  'core/': `${PORTS} nats-libraries/ xstate`,
  'follow/': `${PORTS} formats/`,
  'stream/': `${PORTS} formats/ follow/`,
  'observe/': `${PORTS} formats/ follow/`,
  'members/': ROLES,
  'retire/': ROLES,

  // The adapters, and the only files that choose them.
  'nats/': `${PORTS} codec/ formats/ nats-libraries/ node: lru-cache nats zod`,
  'store/': `${PORTS} codec/ node: lru-cache sqlite3`,
  'node/index.ts node/assemble.ts node/wiring/': `${MEMBER} nats/ store/ node: nats`,
  'node/': MEMBER,

  // These run in other people's services. A recipe can be copied into one, so it knows only what the library exports.
  'client/': 'contract/ timing/ nats-libraries/ *.ts lru-cache',
  'recipes/': 'index.ts lru-cache',
  'testing/': `${PORTS} index.ts client/ nats/ nats-libraries/ node/ node: nats`,
  'index.ts': 'client/ contract/',

  // The tools work on stores and ask running members. A command only parses, calls and prints.
  'admin/': `${PORTS} client/ follow/ formats/ nats-libraries/ store/ node/nats/discovery.ts node: nats zod`,
  'cli/': `${PORTS} admin/ client/ formats/ nats-libraries/ node/index.ts node/follow/source.ts node/retire/rule-reporter.ts
    node/stream/walk.ts store/assign.ts store/compact.ts store/failures.ts store/files.ts store/init.ts store/open.ts store/verify.ts
    store/lock/job-lock.ts store/sqlite/driver.ts store/peek-names.ts node/observe/histogram.ts node/observe/prometheus.ts
    node/observe/starting.ts node/observe/trace-words.ts node: commander nats pino pino-pretty zod`,
};

const SOURCE = join(import.meta.dirname, '../src');
const IMPORT = /(?:^(?:import|export)\b[^;=]*?\bfrom |^import |\bimport\()'([^']+)'/gm;

function isAmong(entries: string, target: string): boolean {
  return entries.split(/\s+/).some((entry) => {
    if (entry === '*.ts') return /^[^/]+\.ts$/.test(target) && target !== 'index.ts';
    return /[/:]$/.test(entry) ? target.startsWith(entry) : target === entry;
  });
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
  ['core/flow/a.ts', "import type {\n  A,\n} from '../../store/open.ts';", 'core/flow/a.ts imports store/open.ts'],
  ['protocol/a.ts', "export * from 'node:fs';", 'protocol/a.ts imports node:fs'],
  ['client/a.ts', "const a = await import('nats');", 'client/a.ts imports nats'],
  ['node/member.ts', "import '../nats/transport.ts';", 'node/member.ts imports node/nats/transport.ts'],
  ['other/a.ts', '', 'other/a.ts is in no layer'],
])('a wrong import in %s is found', (file, text, problem) => {
  expect(forbiddenIn(file, text)).toEqual([problem]);
});
