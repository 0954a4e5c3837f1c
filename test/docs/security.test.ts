import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type Permissions, permissionsOf, permissionsOfObserver } from '../../src/nats/denials.ts';

const ROOT = join(import.meta.dirname, '../..');
const read = (file: string) => readFileSync(join(ROOT, file), 'utf8');

/** The permissions of each user in `roles.conf`. */
function configured(): Record<string, Permissions> {
  const config = read('deploy/nats/roles.conf').replaceAll(/^ *#.*/gm, '');
  const users = config.matchAll(/user: "CN=(\w+)"\s+permissions: \{\s+publish: (.*?)\s+subscribe: (.*?)\s+\}\s+\}/gs);
  const subjectsIn = (list = '') =>
    list === '{ deny: ">" }' ? [] : [...list.matchAll(/"(.*?)"/g)].map(([, s = '']) => s);
  return Object.fromEntries(
    Array.from(users, ([, user = '', publish, subscribe]) => [
      user,
      { publish: subjectsIn(publish), subscribe: subjectsIn(subscribe) },
    ]),
  );
}

/** The permissions of each user in the table of SECURITY.md. */
function documented(): Record<string, Permissions> {
  const [, table = ''] = /^\| user \|.*\n\| --- .*\n((?:\|.*\n)+)/m.exec(read('docs/SECURITY.md')) ?? [];
  const codeIn = (cell = '') => [...cell.matchAll(/`(.*?)`/g)].map(([, code = '']) => code);
  return Object.fromEntries(
    table.split('\n').flatMap((row) => {
      const [, user, publish, subscribe] = row.split('|');
      const [name] = codeIn(user);
      return name === undefined ? [] : [[name, { publish: codeIn(publish), subscribe: codeIn(subscribe) }]];
    }),
  );
}

test('each member and observer has the permissions that it needs, and no others', () => {
  const { n1, n2, n3, observer } = configured();
  expect(observer).toEqual(permissionsOfObserver('observer'));
  expect([n1, n2, n3]).toEqual(['n1', 'n2', 'n3'].map((member) => permissionsOf(member)));
});

test('the table of SECURITY.md is what roles.conf says', () => {
  const { n2, n3, ...others } = configured();
  expect(Object.keys(others)).toEqual([
    'n1',
    'observer',
    'writer',
    'reader',
    'watcher',
    'consumer',
    'operator',
    'admin',
  ]);
  expect(documented()).toEqual(others);
});
