import type { Received } from './client.ts';
import type { Scenario } from './scenario.ts';

/** A response that is held is sent in one piece, so its framing may differ. */
const IGNORED = ['date', 'content-length', 'transfer-encoding', 'keep-alive', 'idempotent-replayed', ':status'];

/** Lists how a response differs from that of the application without stele, beyond what MIDDLEWARE.md allows. */
export function differences(scenario: Scenario, got: Received, expected: Received): string[] {
  const [ours, theirs] = [partsOf(got), partsOf(expected)];
  const ignored = [...IGNORED, ...allowedIn(scenario, 'idempotent-replayed' in ours)];
  return Object.keys({ ...ours, ...theirs })
    .filter((name) => !ignored.includes(name) && ours[name] !== theirs[name])
    .map((name) => `${name} is ${shown(ours[name])}, not ${shown(theirs[name])}`);
}

function* allowedIn({ framework, after, story, ending }: Scenario, isReplay: boolean): Generator<string> {
  if (framework !== 'Fastify' && after.includes('compression')) yield 'content-encoding';
  if (!isReplay) return;
  // A replay keeps headers that the framework drops when a handler bypasses its reply or its context.
  if (['hijack', 'the response of Node'].includes(ending)) yield 'connection';
  if (framework === 'Hono' && ending === 'a Response')
    yield* story === 'times out' ? ['set-cookie', 'vary', 'x-request-id'] : ['set-cookie'];
  if (story !== 'times out' || ['Fastify', 'Hono'].includes(framework)) return;
  // Later middleware that adds headers to the first head written has spent them on the timeout.
  if (after.includes('compression')) yield 'vary';
  if (after.some((name) => name.startsWith('session'))) yield 'set-cookie';
}

const shown = (value?: string) => (value === undefined ? 'absent' : JSON.stringify(value.slice(-120)));

/** Returns the parts of a response on which all releases are to agree. */
export function summaryOf(received: Received): string {
  const parts = Object.entries(partsOf(received)).filter(([name]) => !IGNORED.includes(name));
  return JSON.stringify(Object.fromEntries(parts.sort()));
}

function partsOf({ status, headers, body }: Received): Record<string, string> {
  const values = Object.entries(headers).map(([name, value]) => [name, [value].flat().sort().join('\n')]);
  // Express shows the stack of an error, which has our functions in it.
  return { status: `${status}`, body: body.replace(/<br>.*/s, ''), ...Object.fromEntries(values) };
}
