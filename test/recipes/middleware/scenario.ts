import type { Dice } from '../../faults/simulation/dice.ts';
import { express4Kit, express5Kit } from './kits/express.ts';
import { fastifyKit } from './kits/fastify.ts';
import { honoKit } from './kits/hono.ts';
import { named } from './kits/kit.ts';
import { nodeKit } from './kits/node.ts';
import type { WATCHERS } from './kits/watching.ts';
import type { WAITS } from './mutex.ts';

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
  readonly stopsOn: keyof typeof WATCHERS;
  readonly hasErrorHandler: boolean;
  readonly releases: 'never' | 'on errors' | 'on 5xx';
  readonly story: (typeof STORIES)[number];
  /** Whether the client has left when the timeout answers. */
  readonly leavesFirst: boolean;
  readonly body: (typeof BODIES)[number];
  readonly isChunked: boolean;
  /** How a client afterwards sends many requests on one connection. */
  readonly reuse: 'never' | 'in turn' | 'pipelined';
  /** What a mutex after stele waits for, in a copy at which several clients afterwards pay at once and retry. */
  readonly mutex: keyof typeof WAITS | 'none';
}

/** Returns a scenario with nothing but these features. */
export function plainScenario(framework: Scenario['framework'], features: Partial<Scenario>): Scenario {
  const { endings, mounts } = KITS[framework];
  const [ending = '', mount = ''] = [Object.keys(endings)[0], mounts[0]];
  return {
    framework,
    isHttp2: false,
    before: [],
    mount,
    after: [],
    ending,
    usesCallbacks: false,
    stopsOn: 'nothing',
    hasErrorHandler: true,
    releases: 'never',
    story: 'retries',
    leavesFirst: false,
    body: 'json',
    isChunked: false,
    reuse: 'never',
    mutex: 'none',
    ...features,
  };
}

export function draw(dice: Dice, framework: Scenario['framework']): Scenario {
  const { parts, endings, mounts, hasHttp2 } = KITS[framework];
  const story = dice.pick([...STORIES, 'times out', 'times out', 'leaves'] as const);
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
    stopsOn: framework !== 'Hono' && dice.chance(0.5) ? dice.pick(['close', 'finished'] as const) : 'nothing',
    leavesFirst: story === 'times out' && dice.chance(0.2),
    mutex: dice.chance(0.25) ? dice.pick(['finish', 'close', 'finished'] as const) : 'none',
  };
}

export const endingOf = ({ framework, ending }: Scenario) => named(KITS[framework].endings, ending);
export const has = (names: readonly string[], start: string) => names.some((name) => name.startsWith(start));
export const uses = ({ before, after }: Scenario, start: string) => has([...before, ...after], start);

/** Returns whether, after a timeout, nothing shows that the handler has succeeded. */
export const leavesDoubt = (one: Scenario) =>
  one.ending === 'a commit that fails' ||
  (one.framework === 'Fastify' && one.ending === 'an invalid body') ||
  (one.ending === 'nothing' && uses(one, 'timeout: a timer'));
