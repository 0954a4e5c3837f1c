import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters, RefusedError, type Registers } from '../../../src/index.ts';
import { problemOf, runIdempotent, runOnce, SharedLog, withIdempotencyKey } from '../../../src/recipes/index.ts';
import { Embedding } from '../../support/embedding.ts';
import { PATIENT } from '../../support/patient.ts';
import { caught, NOTHING_STARTED } from './outage.ts';

const DENIED = ['key', 'job.ended', 'pay.*.2', 'log.1'].map((name) => `"register.write.${name}"`);
const CONFIG = `no_auth_user: all
  authorization: { users: [
    { user: all, password: p }
    { user: client, password: p, permissions: { publish: { deny: [${DENIED}, "register.batch.>"] } } }
  ] }`;

let embedding: Embedding;
let registers: Registers;
beforeAll(async () => {
  embedding = await Embedding.begin({ config: CONFIG });
  await embedding.node(await embedding.connect(), { settings: { joinListenMs: 1 } });
  registers = createRegisters(await embedding.connect({ user: 'client', pass: 'p' }), PATIENT);
});
afterAll(() => embedding.end());

const work = async () => 'done';

test.each<[string, () => Promise<unknown>, RegExp]>([
  ['withIdempotencyKey', () => withIdempotencyKey(registers, 'key', work), /handler for key ran/],
  ['runOnce', () => runOnce(registers, 'job', 'a', work), /job ran/],
  [
    'runIdempotent',
    () => runIdempotent(registers, { scope: 'pay', caller: 'ann', key: 'k', payload: 1 }, work),
    /handler for pay.* ran/,
  ],
  ['append', () => new SharedLog(registers, 'log').append([0, 1]), /entries .* may be in the log/],
])('a denial after %s has had an effect is a refusal that says so', async (_, call, sentence) => {
  const error = await caught(call());
  expect(error).toBeInstanceOf(RefusedError);
  expect(error).toMatchObject({ status: 403, isRetryable: false, message: expect.stringMatching(sentence) });
  expect(String(error)).not.toMatch(NOTHING_STARTED);
  expect(problemOf(error)).toBeUndefined();
});
