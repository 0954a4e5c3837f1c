import { headers, type NatsConnection } from 'nats';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Embedding } from '../../support/embedding.ts';
import { suspendTracing } from '../../support/traced.ts';

const PARENT = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';

let embedding: Embedding;
let client: NatsConnection;

beforeAll(async () => {
  embedding = await Embedding.begin();
  await embedding.node(await embedding.connect());
  client = await embedding.connect();
});

afterAll(() => embedding?.end());

/** Writes a register, and returns the headers of its decision. */
async function decisionOf(name: string, subject: string, payload: string, given: Readonly<Record<string, string>>) {
  const decisions = client.subscribe(`register.decided.${name}`, { max: 1 });
  const sent = headers();
  for (const [key, value] of Object.entries(given)) sent.set(key, value);
  // Until the member serves, NATS answers that nobody is there.
  await expect
    .poll(() => client.request(subject, payload, { headers: sent, timeout: 10_000 }).then(() => 'sent', String))
    .toBe('sent');
  for await (const { headers: heard } of decisions) return [heard?.get('traceparent'), heard?.get('tracestate')];
  return undefined;
}

const FORMS = [
  ['subject', 'register.write.a.subject', 'v'],
  ['envelope', 'register.write', '{"register":"a.envelope","value":1}'],
  ['batch', 'register.batch.write.a', '[{"register":"a.batch","value":1}]'],
] as const;

test.each(FORMS)('the trace of a write is passed on with its decision (%s)', async (form, subject, payload) => {
  const given = { Traceparent: PARENT, tracestate: 'rojo=00f067aa0ba902b7,congo=t61' };
  expect(await decisionOf(`a.${form}`, subject, payload, given)).toEqual([PARENT, 'rojo=00f067aa0ba902b7,congo=t61']);
});

test('a write keeps its trace beside its operation id', async () => {
  const given = { 'Register-Op-Id': 'op-1', traceparent: PARENT };
  expect(await decisionOf('a.both', 'register.write.a.both', 'v', given)).toEqual([PARENT, '']);
});

test.each([
  ['no trace', {}],
  ['a long operation id', { 'Register-Op-Id': 'x'.repeat(64) }],
  ['a trace in capitals', { traceparent: PARENT.toUpperCase() }],
  ['a trace of zeros', { traceparent: `00-${'0'.repeat(32)}-00f067aa0ba902b7-01` }],
  ['an ill-formed trace', { traceparent: `${PARENT.slice(0, -1)}x`, tracestate: 'a=b' }],
])('with %s the decision has none', async (what, given) => {
  suspendTracing();
  const name = `none.${what.replaceAll(' ', '-')}`;
  expect(await decisionOf(name, `register.write.${name}`, 'v', given)).toEqual(['', '']);
});
