import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import multipart from '@fastify/multipart';
import fastify, { type FastifyRequest } from 'fastify';
import { expect, test } from 'vitest';
import { fingerprintOf } from '../../src/recipes/idempotent/fingerprint.ts';
import { fastifyIdempotency } from '../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../src/testing/index.ts';
import { clientOf, formOf } from './http-client.ts';

const nested = (depth: number, wrap: (inner: unknown) => unknown) => Array.from({ length: depth }).reduce(wrap, 1);
const circle: Record<string, unknown> = { content: Buffer.alloc(300_000) };
circle.self = circle;

test.each<[string, () => unknown, RegExp]>([
  ['a cycle', () => circle, /circular/],
  ['a cycle behind toJSON', () => ({ toJSON: () => ({ circle }) }), /circular/],
  ['parts that double', () => nested(2_000, (inner) => [inner, inner]), /repeat/],
  ['parts that double behind toJSON', () => nested(40, (inner) => ({ toJSON: () => [inner, inner] })), /repeat/],
  ['one text many times', () => Array(10_000).fill('x'.repeat(1_000_000)), /too large/],
  ['one file many times', () => Array(10_000).fill(new Blob([Buffer.alloc(1_000_000)])), /repeat/],
  ['empty slots', () => Array(100_000_000), /too large/],
  ['great depth', () => nested(100_000, (inner) => ({ inner })), /stack/],
  ['a stream', () => ({ file: Readable.from('one') }), /stream/],
])('a payload with %s is refused', async (_, payloadOf, reason) => {
  await expect(fingerprintOf(payloadOf())).rejects.toThrow(reason);
});

test('shared parts, depth and a cycle that toJSON hides have the fingerprint of their JSON', async () => {
  const payload = [Array(1_000).fill({ a: new Date(0) }), nested(500, (a) => ({ a })), { circle, toJSON: () => 1 }];
  expect(await fingerprintOf(payload)).toBe(createHash('sha256').update(JSON.stringify(payload)).digest('hex'));
});

test.each([
  ['are compared', undefined, [200, 200, 422]],
  ['are refused as the result of payloadOf', ({ body }: FastifyRequest) => body, [500, 500, 500]],
])('the circular parts of @fastify/multipart %s', async (_, payloadOf, statuses) => {
  await using registers = createMemoryRegisters({ timeoutMs: 30_000 });
  const app = fastify().register(multipart, { attachFieldsToBody: true });
  await app.register(fastifyIdempotency(registers, { scope: 'pay', callerOf: () => 'ann', payloadOf }));
  await app.post('/pay', async () => 'paid').ready();
  const send = await clientOf(app.routing);
  const got = [];
  for (const letter of 'aab') got.push((await send({ body: formOf(letter.repeat(300_000)) })).status);
  expect(got).toEqual(statuses);
});
