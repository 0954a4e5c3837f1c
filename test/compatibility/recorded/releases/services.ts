import cookie from '@fastify/cookie';
import session from '@fastify/session';
import fastify from 'fastify';
import type { IdempotentEndpointOptions } from '../../../../src/recipes/index.ts';
import { listen } from '../../../recipes/frameworks.ts';
import { Bank } from '../../../recipes/middleware/bank.ts';
import { type Received, type Sent, serve } from '../../../recipes/middleware/client.ts';
import type { Release } from '../../../recipes/middleware/kits/kit.ts';
import { KITS, plainScenario, type Scenario } from '../../../recipes/middleware/scenario.ts';

/* The services whose responses are recorded. The recorder runs them on a release, and the tests on these sources. */

interface Service {
  readonly scope: string;
  readonly keep?: string;
  readonly scenario: Scenario;
}

const STACKS: readonly (readonly [scope: string, Scenario['framework'], before: string[]])[] = [
  ['express4', 'Express 4', ['parser: all', 'cors']],
  ['express5', 'Express 5', ['parser: all', 'compression']],
  ['fastify', 'Fastify', ['parser', 'uploads: values', 'cors']],
  ['hono', 'Hono', ['parser: JSON', 'cors']],
  ['node', 'node:http', []],
];

/** Each framework with each kind of body, because the fingerprint of a request is stored too. */
export const SERVICES = STACKS.flatMap(([scope, framework, before]): Service[] => [
  ...(['json', 'form', 'upload', 'xml', 'none'] as const).map((body) => ({
    scope: `${scope}.${body}`,
    scenario: plainScenario(framework, { before, body }),
  })),
  { scope: `${scope}.kept`, keep: '7d', scenario: plainScenario(framework, { before }) },
]);

/** Its `onSend` hooks change the body, and add a session and an id for each visitor. */
export const HOOKED: Service = {
  scope: 'fastify.hooks',
  scenario: plainScenario('Fastify', { before: ['session', 'cookie', 'envelope', 'request id: onSend'] }),
};

/** Sends one request to a new copy of a service. Returns the response, and how often the handler ran. */
export async function ask(release: Release, { scenario, ...own }: Service, sent: Sent) {
  const bank = new Bank().openAll();
  const stele = { ...release, options: { ...own, callerOf: () => 'firm', waitMs: 0 } };
  const copy = { scenario, stele, hasTimeout: false, path: '/pay', ...bank };
  const server = await serve(await KITS[scenario.framework].build(copy), scenario);
  return { ...(await server.send(sent).finally(server.close)), runs: bank.runs };
}

/** Returns the parts of a response that its handler has set, as one line. */
export function lineOf({ status, headers, body }: Received): string {
  return [status, headers['content-type'], headers['set-cookie'], headers['x-own'], body].join(' | ');
}

const SESSIONS = new session.MemoryStore();

/** Sends one request to a service on Fastify, which sends the cookie of a session only when that begins. */
export async function askWithSession({ recipes, registers }: Release, headers: Record<string, string>) {
  const app = fastify()
    .register(cookie)
    .register(session, { secret: 's'.repeat(32), cookie: { secure: false }, rolling: false, store: SESSIONS });
  await app.register(recipes.fastifyIdempotency(registers, { scope: 'fastify.session', callerOf: () => 'firm' }));
  await app.post('/pay', async () => 'paid').ready();
  const { url, close } = await listen(app.routing);
  const sent = { method: 'POST', headers: { 'Idempotency-Key': 'cart-17', ...headers } };
  return (await fetch(`${url}/pay`, sent).finally(close)).headers;
}

export type EndpointOptions = Omit<IdempotentEndpointOptions, 'callerOf'>;

/** Returns a function that sends requests to a handler of the Fetch API. */
export function endpointOf(
  { recipes, registers }: Release,
  options: EndpointOptions,
  handler: Parameters<Release['recipes']['idempotentEndpoint']>[2],
) {
  const pay = recipes.idempotentEndpoint(registers, { callerOf: () => 'ann', waitMs: 0, ...options }, handler);
  return (key = 'cart 17', body = '{"amount": 20}', headers = {}) =>
    pay(new Request('http://shop/pay?a', { method: 'POST', body, headers: { 'Idempotency-Key': key, ...headers } }));
}

export const FORM = [
  'form',
  '--b\r\n\r\nscan\r\n--b--',
  { 'Content-Type': 'multipart/form-data; boundary=b' },
] as const;

/** Keys with a parameter, and lists of keys. */
const UNUSUAL_KEYS = ['"a";try=2', 'b, b', '"c", "d"'];

/** Returns the keys that are stored at a time, each with the options of its endpoint. */
export function keysAt(nowMs: number): (readonly [EndpointOptions, key: string])[] {
  const uuidAt = (timeMs: number) =>
    timeMs
      .toString(16)
      .padStart(12, '0')
      .replace(/(.{8})(.{4})/, '$1-$2-7abc-9def-0123456789ab');
  return [
    ...['cart 17', ...UNUSUAL_KEYS].flatMap((key) => [
      [{ scope: 'fetch.plain' }, key] as const,
      [{ scope: 'fetch.week', keep: '7d' }, key] as const,
    ]),
    [{ scope: 'fetch.hour', keep: '1h' }, 'cart 17'],
    [{ scope: 'fetch.week', keep: '7d' }, uuidAt(nowMs)],
    [{ scope: 'fetch.week', keep: '7d' }, uuidAt(Date.UTC(2090, 0))],
    [{ scope: 'fetch.decades', keep: '15000d' }, '01J2HW4YRY0000000000000ABC'],
    // A strict mark skips this one.
    [{ scope: 'fetch.decades', keep: '15000d' }, '0123456789abcdef0123456789'],
  ];
}
