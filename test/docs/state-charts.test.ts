import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

test('every event that the state charts draw is named by code outside the machines', () => {
  const diagrams = read('src/node/STATE-CHARTS.md').matchAll(/-->.*?: ([A-Z_]{2,})\b/g);
  const drawn = new Set(Array.from(diagrams, ([, event]) => event));
  const senders = readdirSync(new URL('../../src', import.meta.url), { recursive: true, encoding: 'utf8' })
    .filter((path) => /^(core|members|node)\/.*(?<!-machine)\.ts$/.test(path))
    .map((path) => read(`src/${path}`))
    .join('\n');
  expect(drawn).toContain('LATER_EPOCH');
  expect([...drawn].filter((event) => !senders.includes(`'${event}'`))).toEqual([]);
});
