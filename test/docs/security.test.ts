import { expect, test } from 'vitest';
import { type Permissions, permissionsOf, permissionsOfObserver } from '../../src/node/nats/denials.ts';
import { readPage } from './page.ts';

/** The permissions of each user in `roles.conf`. */
function configured(): Record<string, Permissions> {
  const config = readPage('deploy/nats/roles.conf').replaceAll(/^ *#.*/gm, '');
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

test('each member and observer has the permissions that it needs, and no others', () => {
  const { n1, n2, n3, observer } = configured();
  expect(observer).toEqual(permissionsOfObserver('observer'));
  expect([n1, n2, n3]).toEqual(['n1', 'n2', 'n3'].map((member) => permissionsOf(member)));
});
