import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { asError } from '../../src/contract/thrown.ts';
import { send } from '../../src/contract/way-out.ts';

test.each<[string, unknown, string]>([
  ['an error', new TypeError('no paper'), 'no paper'],
  ['an error of another realm', runInNewContext('new Error("no paper")'), 'no paper'],
  ['an object with a message', { message: 'no paper' }, 'no paper'],
  ['a text', 'no paper', 'no paper'],
  ['undefined', undefined, 'undefined'],
  ['an object that has no text', Object.create(null), 'an error without a text'],
])('%s that foreign code throws is an error with its message', (_, thrown, message) => {
  const publish = () => {
    throw thrown;
  };
  expect(asError(thrown)).toBeInstanceOf(Error);
  expect(send({ publish }, 'a')?.message).toBe(message);
});
