import { expect, test } from 'vitest';
import { run } from './support.ts';

const ACCESS = [
  'STELE_CREDS',
  'STELE_NATS_USER',
  'STELE_INBOX_PREFIX',
  'STELE_NKEY',
  'STELE_TLS_CA',
  'STELE_TLS_CERT',
  'STELE_TLS_KEY',
  'STELE_TLS_FIRST',
];

const COMMANDS: Readonly<Record<string, readonly string[]>> = {
  dev: ['STELE_NODES', 'STELE_PORT', 'STELE_DATA'],
  init: [
    'STELE_ID',
    'STELE_MEMBERS',
    'STELE_DATA',
    'STELE_CLUSTER',
    'STELE_LEARNER',
    'STELE_JSON',
    'STELE_NATS',
    'STELE_PREFIX',
    ...ACCESS,
  ],
  node: [
    'STELE_DATA',
    'STELE_HTTP',
    'STELE_SETTING',
    'STELE_OBSERVER',
    'STELE_JETSTREAM_DOMAIN',
    'STELE_NATS',
    'STELE_PREFIX',
    'STELE_LOG_LEVEL',
    'STELE_LOG_FORMAT',
    ...ACCESS,
  ],
  write: ['STELE_OP_ID', 'STELE_NATS', 'STELE_PREFIX', 'STELE_TIMEOUT', 'STELE_JSON', ...ACCESS],
  read: ['STELE_NATS', 'STELE_PREFIX', 'STELE_TIMEOUT', 'STELE_JSON', ...ACCESS],
  watch: ['STELE_JETSTREAM_DOMAIN', 'STELE_COUNT', 'STELE_FROM', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  status: ['STELE_NATS', 'STELE_PREFIX', 'STELE_CLUSTER', 'STELE_WATCH', 'STELE_TIMEOUT', 'STELE_JSON', ...ACCESS],
  page: ['STELE_HTTP', 'STELE_NATS', 'STELE_PREFIX', ...ACCESS],
  'members list': ['STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'members verify': ['STELE_TIMEOUT', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'members replace': ['STELE_TIMEOUT', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'members add': ['STELE_TIMEOUT', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'members remove': ['STELE_TIMEOUT', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'members home': ['STELE_TIMEOUT', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'members rewrite': ['STELE_FROM', 'STELE_TO', 'STELE_CLUSTER', 'STELE_JSON'],
  retire: [
    'STELE_BEFORE',
    'STELE_KEEP',
    'STELE_BY',
    'STELE_YES',
    'STELE_DRY_RUN',
    'STELE_TIMEOUT',
    'STELE_NATS',
    'STELE_PREFIX',
    'STELE_JSON',
    ...ACCESS,
  ],
  retired: ['STELE_TIMEOUT', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'stream create': ['STELE_JETSTREAM_DOMAIN', 'STELE_REPLICAS', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'stream info': ['STELE_JETSTREAM_DOMAIN', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'stream verify': ['STELE_JETSTREAM_DOMAIN', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  'stream repair': ['STELE_JETSTREAM_DOMAIN', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  export: ['STELE_TO', 'STELE_TIMEOUT', 'STELE_NATS', 'STELE_PREFIX', ...ACCESS],
  import: ['STELE_YES', 'STELE_NO_RETIRE', 'STELE_TIMEOUT', 'STELE_JSON', 'STELE_NATS', 'STELE_PREFIX', ...ACCESS],
  backup: ['STELE_MEMBER', 'STELE_NATS', 'STELE_PREFIX', 'STELE_JSON', ...ACCESS],
  verify: ['STELE_JSON'],
  compact: ['STELE_JSON'],
  restore: ['STELE_ID', 'STELE_MEMBERS', 'STELE_DATA', 'STELE_CLUSTER', 'STELE_JSON'],
  report: ['STELE_DATA', 'STELE_LOG', 'STELE_NATS', 'STELE_PREFIX', ...ACCESS],
  completion: [],
};

const CODES: Readonly<Record<string, readonly number[]>> = {
  dev: [0, 1, 2, 3, 4, 5, 129, 130, 143],
  init: [0, 1, 2, 3, 4, 5],
  node: [0, 1, 2, 3, 4, 5, 129, 130, 143],
  write: [0, 1, 2, 3, 6],
  read: [0, 1, 2, 3, 6],
  watch: [0, 2, 3, 6],
  retire: [0, 1, 2, 3],
  retired: [0, 2, 3],
  status: [0, 2, 3],
  page: [0, 2, 3],
  'members list': [0, 2, 3],
  'members verify': [0, 2, 3, 7],
  'members replace': [0, 2, 3],
  'members add': [0, 2, 3],
  'members remove': [0, 2, 3],
  'members home': [0, 2, 3],
  'members rewrite': [0, 1, 2, 4, 5],
  'stream create': [0, 2, 3],
  'stream info': [0, 2, 3],
  'stream verify': [0, 1, 2, 3],
  'stream repair': [0, 2, 3],
  export: [0, 2, 3],
  import: [0, 1, 2, 3],
  backup: [0, 1, 2, 3],
  verify: [0, 1, 2, 4],
  compact: [0, 1, 2, 4],
  restore: [0, 1, 2, 4, 5],
  report: [0, 2],
  completion: [0, 2],
};

test.concurrent.each(Object.entries(COMMANDS))(
  'the help of %s names a variable for every flag, an example and the exit codes',
  async (command, variables) => {
    const { code, stdout } = await run([...command.split(' '), '--help']);
    expect(code).toBe(0);
    for (const variable of variables) expect(stdout).toContain(variable);
    const flags = stdout.match(/^ {2}--[a-z-]+/gm) ?? [];
    expect(flags).toHaveLength(variables.length);
    expect(stdout).toMatch(/^Examples:\n {2}stele /m);
    const [, codes = ''] = stdout.split('Exit codes:\n');
    const listed = [...codes.matchAll(/(?:^ {2}|; )(\d+)(?=:? )/gm)].map(([, code]) => Number(code));
    expect(listed).toEqual(CODES[command]);
    if (variables.includes('STELE_CREDS')) expect(stdout).toMatch(/STELE_NATS_PASSWORD.*STELE_NATS_TOKEN/);
  },
);

test('stele alone prints its help, with every command and nothing internal', async () => {
  const { code, stdout } = await run([]);
  expect(code).toBe(0);
  const names = new Set(Object.keys(COMMANDS).map((command) => command.replace(/ .*/, '')));
  for (const command of names) expect(stdout).toMatch(new RegExp(`^ {2}${command} `, 'm'));
  expect(stdout).not.toContain('keep');
});

test('--version prints the version of the package', async () => {
  const { version } = (await import('../../package.json', { with: { type: 'json' } })).default;
  expect(await run(['--version'])).toMatchObject({ code: 0, stdout: `${version}\n` });
});
