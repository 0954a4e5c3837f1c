import { Dice } from '../../faults/simulation/dice.ts';
import { express4Kit, express5Kit } from './kits/express.ts';
import { fastifyKit } from './kits/fastify.ts';
import { honoKit } from './kits/hono.ts';
import { isMountedTwice, named } from './kits/kit.ts';
import { nodeKit } from './kits/node.ts';

export const KITS = {
  'Express 4': express4Kit,
  'Express 5': express5Kit,
  Fastify: fastifyKit,
  Hono: honoKit,
  'node:http': nodeKit,
};
const STORIES = ['retries', 'overlaps', 'leaves', 'times out', 'breaks off', 'finds no route'] as const;
const BODIES = ['json', 'form', 'upload', 'xml', 'none'] as const;

/** A service, and what happens to the first request of its client. */
export interface Scenario {
  readonly framework: keyof typeof KITS;
  readonly isHttp2: boolean;
  readonly before: readonly string[];
  readonly mount: string;
  readonly after: readonly string[];
  readonly ending: string;
  /** Whether the handler returns no promise, where the framework allows that. */
  readonly usesCallbacks: boolean;
  readonly hasErrorHandler: boolean;
  readonly releases: 'never' | 'on errors' | 'on 5xx';
  readonly story: (typeof STORIES)[number];
  readonly body: (typeof BODIES)[number];
  readonly isChunked: boolean;
  /** How a client afterwards sends many requests on one connection. */
  readonly reuse: 'never' | 'in turn' | 'pipelined';
}

export function scenarioOf(seed: number): Scenario {
  const dice = new Dice(seed);
  const framework = dice.pick(Object.keys(KITS) as Scenario['framework'][]);
  for (;;) {
    const scenario = draw(dice, framework);
    if (!Object.values(LEFT_OUT).some((applies) => applies(scenario))) return scenario;
  }
}

function draw(dice: Dice, framework: Scenario['framework']): Scenario {
  const { parts, endings, mounts, hasHttp2 } = KITS[framework];
  const story = dice.pick([...STORIES, 'times out'] as const);
  const byPurpose = new Map(dice.shuffle(Object.keys(parts)).map((name) => [name.split(':')[0], name]));
  const density = dice.between(0.1, 0.9);
  const stack = [...byPurpose].flatMap(([purpose, name]) =>
    (purpose === 'timeout' ? story === 'times out' : dice.chance(density)) ? name : [],
  );
  const before = stack.filter((name) => named(parts, name).isAlwaysEarlier || dice.chance(0.65));
  return {
    framework,
    isHttp2: hasHttp2 && dice.chance(0.4),
    before,
    mount: dice.pick(mounts),
    after: stack.filter((name) => !before.includes(name)),
    ending: dice.pick(Object.keys(endings)),
    usesCallbacks: dice.chance(0.3),
    hasErrorHandler: dice.chance(0.5),
    releases: dice.pick(['never', 'on errors', 'on 5xx'] as const),
    story,
    body: dice.pick(BODIES),
    isChunked: dice.chance(0.3),
    reuse: dice.chance(0.2) ? dice.pick(['in turn', 'pipelined'] as const) : 'never',
  };
}

export const endingOf = ({ framework, ending }: Scenario) => named(KITS[framework].endings, ending);
export const has = (names: readonly string[], start: string) => names.some((name) => name.startsWith(start));
export const uses = ({ before, after }: Scenario, start: string) => has([...before, ...after], start);

/** After Node 20, `pipeline` may refuse a response that has closed. */
const IS_PIPELINE_STRICT = !process.version.startsWith('v20.');

/** The scenarios that make no sense, that fail without stele too, or that IDEMPOTENCY.md names as limits. */
const LEFT_OUT: Record<string, (scenario: Scenario) => boolean> = {
  'no body can break off': ({ story, body }) => story === 'breaks off' && body === 'none',
  'node:http has no routes': ({ story, framework }) => story === 'finds no route' && framework === 'node:http',
  'handlerTimeout ends once a body is read': (one) => uses(one, 'timeout: handlerTimeout') && one.body !== 'none',
  'express-session needs HTTP/1': (one) => one.isHttp2 && uses(one, 'session: express-session'),
  'compression drops the callbacks of write and end': (one) =>
    one.framework !== 'Fastify' &&
    uses(one, 'compression') &&
    ['writeHead and write', 'a 502 in a queue'].includes(one.ending),
  'middleware fails on an invalid response in its own way': (one) =>
    ['an invalid body', 'an invalid status text'].includes(one.ending) &&
    (uses(one, 'compression') || uses(one, 'session: express-session')),
  'Node drops the callback of end once the client has left': (one) =>
    one.framework !== 'Fastify' && one.ending === 'a 502 in a queue' && one.story === 'leaves',
  'a job without its async context finds the connection closed': (one) =>
    one.ending === 'pipeline in a queue' &&
    (one.story === 'leaves' || (one.story === 'times out' && IS_PIPELINE_STRICT)),
  "a pool's response under two scopes may miss an earlier compression": (one) =>
    one.mount === 'two scopes' &&
    one.framework !== 'Fastify' &&
    has(one.before, 'compression') &&
    Boolean(endingOf(one).usesPool),
  "a job without its async context gets the headers of Hono's timeout": (one) =>
    one.framework === 'Hono' && one.ending === 'in a queue' && one.story === 'times out',
  'a timeout or a parser comes between two scopes': (one) =>
    one.mount === 'two scopes' &&
    one.framework !== 'Fastify' &&
    (has(one.after, 'timeout') || has(one.after, 'parser')),
  'the first of two scopes misses the outcome after a timeout': (one) =>
    one.mount === 'two scopes' &&
    one.story === 'times out' &&
    (one.framework === 'Hono' || one.ending === 'nothing' || Boolean(endingOf(one).error ?? endingOf(one).usesPool)),
  'an attempt lasts for its whole lease': (one) =>
    one.reuse !== 'never' && one.releases === 'on 5xx' && Boolean(endingOf(one).usesPool) && one.ending.includes('502'),
  'a job waits for a pipelined response that is behind it in the queue': (one) =>
    one.reuse === 'pipelined' && one.ending.endsWith('in a queue') && one.framework !== 'Hono',
  'a flowing body is lost between two scopes': (one) => one.mount === 'two scopes' && uses(one, 'meter'),
  'an inner listener answers its errors, and returns no promise': (one) =>
    one.framework === 'node:http' && isMountedTwice(one) && Boolean(endingOf(one).error ?? endingOf(one).lingers),
  'a flowing body is lost between two routers': (one) =>
    one.framework.startsWith('Express') && isMountedTwice(one) && uses(one, 'meter'),
  'middleware between stele and a timeout works on the response of that': (one) =>
    one.framework === 'Hono' && has(one.after.slice(1), 'timeout'),
  'Hono takes the result of next for the missing response': (one) =>
    one.ending === 'no return' && (uses(one, 'parser') || uses(one, 'session')),
  'only an open connection of HTTP/1 is reused': (one) =>
    one.reuse !== 'never' && (one.isHttp2 || uses(one, 'shutdown')),
  'HTTP/2 refuses other responses': (one) => one.isHttp2 && one.ending.startsWith('an invalid'),
  'tRPC takes only JSON': (one) => one.ending === 'tRPC' && one.body !== 'json',
  'a flowing body is gone before an adapter starts': (one) =>
    ['Yoga', 'tRPC'].includes(one.ending) && uses(one, 'meter'),
  'only a hook commits': (one) => one.ending === 'a commit that fails' && !uses(one, 'commit'),
  'a handler without a promise ends with its response': (one) => Boolean(endingOf(one).lingers) && one.usesCallbacks,
  'a timeout inside a listener is a part of it': (one) => one.framework === 'node:http' && has(one.after, 'timeout'),
};
