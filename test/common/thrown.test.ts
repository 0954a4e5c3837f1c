import { types } from 'node:util';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { send } from '../../src/common/nats-libraries/sending.ts';
import { asError } from '../../src/common/thrown.ts';

const NO_TEXT = 'an error without a text';

test.each<[string, unknown, string]>([
  ['an error', new TypeError('no paper'), 'no paper'],
  ['an error of another realm', runInNewContext('new Error("no paper")'), 'no paper'],
  ['an object with a message', { message: 'no paper' }, 'no paper'],
  ['a text', 'no paper', 'no paper'],
  ['undefined', undefined, 'undefined'],
  ['an object that has no text', Object.create(null), NO_TEXT],
  ['an error whose message has no text', Object.assign(new Error(), { message: Object.create(null) }), NO_TEXT],
  [
    'an error whose message throws',
    Object.defineProperty(new Error(), 'message', { get: () => JSON.parse('') }),
    NO_TEXT,
  ],
])('%s that foreign code throws is an error with its message', (_, thrown, message) => {
  const publish = () => {
    throw thrown;
  };
  expect(types.isNativeError(asError(thrown))).toBe(true);
  expect(send({ publish }, 'a')?.message).toBe(message);
});
