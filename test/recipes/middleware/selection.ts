import { Dice } from '../../faults/simulation/dice.ts';
import { isMountedTwice } from './kits/kit.ts';
import { draw, endingOf, has, KITS, leavesDoubt, type Scenario, uses } from './scenario.ts';

type Rules = Record<string, (scenario: Scenario) => boolean>;

const meets = (rules: Rules, scenario: Scenario) => Object.values(rules).some((applies) => applies(scenario));

/** Draws until a scenario must keep the properties. Also returns those that were left out as limits on the way. */
export function drawsOf(seed: number): { scenario: Scenario; limits: Scenario[] } {
  const dice = new Dice(seed);
  const framework = dice.pick(Object.keys(KITS) as Scenario['framework'][]);
  const limits: Scenario[] = [];
  for (;;) {
    const scenario = draw(dice, framework);
    if (meets(SENSELESS, scenario)) continue;
    if (!meets(LIMITS, scenario)) return { scenario, limits };
    limits.push(scenario);
  }
}

export const scenarioOf = (seed: number): Scenario => drawsOf(seed).scenario;

/** The scenarios that make no sense, or that fail without stele too. */
const SENSELESS: Rules = {
  'no body can break off': ({ story, body }) => story === 'breaks off' && body === 'none',
  'node:http has no routes': ({ story, framework }) => story === 'finds no route' && framework === 'node:http',
  'handlerTimeout ends once a body is read': (one) => uses(one, 'timeout: handlerTimeout') && one.body !== 'none',
  'express-session needs HTTP/1': (one) => one.isHttp2 && uses(one, 'session: express-session'),
  'compression drops the callbacks of write and end': (one) =>
    one.framework !== 'Fastify' &&
    uses(one, 'compression') &&
    ['writeHead and write', 'a 502 in a queue'].includes(one.ending),
  'Node drops the callback of end once the client has left': (one) =>
    one.framework !== 'Fastify' && one.ending === 'a 502 in a queue' && (one.story === 'leaves' || one.leavesFirst),
  'Hono takes the result of next for the missing response': (one) =>
    one.ending === 'no return' && (uses(one, 'parser') || uses(one, 'session')),
  'express-session throws outside the request for an invalid response': (one) =>
    ['an invalid body', 'an invalid status text'].includes(one.ending) && uses(one, 'session: express-session'),
  'only an open connection of HTTP/1 is reused': (one) =>
    one.reuse !== 'never' && (one.isHttp2 || uses(one, 'shutdown')),
  'HTTP/2 refuses other responses': (one) => one.isHttp2 && one.ending.startsWith('an invalid'),
  'tRPC takes only JSON': (one) => one.ending === 'tRPC' && one.body !== 'json',
  'a flowing body is gone before an adapter starts': (one) =>
    ['Yoga', 'tRPC'].includes(one.ending) && uses(one, 'meter'),
  'only a hook commits': (one) => one.ending === 'a commit that fails' && !uses(one, 'commit'),
  'only compression takes such a body': (one) =>
    Boolean(endingOf(one).needsGzip) &&
    (!uses(one, 'compression') || uses(one, 'session: express-session') || one.reuse !== 'never'),
  'jobs of one queue cannot wait for each other': (one) => Boolean(endingOf(one).isJob) && one.reuse === 'pipelined',
  "no client has seen the timeout's response to compare it": (one) => one.leavesFirst && leavesDoubt(one),
};

/** The limits of MIDDLEWARE.md. Such a scenario may fail only if it also fails on the last two releases. */
const LIMITS: Rules = {
  'compression fails on an invalid response in its own way': (one) =>
    ['an invalid body', 'an invalid status text'].includes(one.ending) && uses(one, 'compression'),
  'a job without its async context finds the connection closed': (one) =>
    /pipeline in a queue|a job, until/.test(one.ending) &&
    (one.story === 'leaves' || one.leavesFirst || one.story === 'times out'),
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
    (one.framework === 'Hono' ||
      uses(one, 'timeout: a timer with') ||
      one.ending === 'nothing' ||
      (has(one.after, 'session: express-session') && Boolean(endingOf(one).lingers)) ||
      Boolean(endingOf(one).error ?? endingOf(one).usesPool)),
  'an attempt lasts for its whole lease': (one) =>
    one.reuse !== 'never' && one.releases === 'on 5xx' && Boolean(endingOf(one).usesPool) && one.ending.includes('502'),
  'a mutex waits for the lease after an error of unknown origin': (one) =>
    one.mutex !== 'none' && Boolean(endingOf(one).usesPool) && one.ending.includes('502'),
  'a job waits for a pipelined response that is behind it in the queue': (one) =>
    one.reuse === 'pipelined' && one.ending.endsWith('in a queue') && one.framework !== 'Hono',
  'a flowing body is lost between two scopes': (one) => one.mount === 'two scopes' && uses(one, 'meter'),
  'an inner listener answers its errors, and returns no promise': (one) =>
    one.framework === 'node:http' && isMountedTwice(one) && Boolean(endingOf(one).error ?? endingOf(one).lingers),
  'a flowing body is lost between two routers': (one) =>
    one.framework.startsWith('Express') && isMountedTwice(one) && uses(one, 'meter'),
  'middleware between stele and a timeout works on the response of that': (one) =>
    one.framework === 'Hono' && has(one.after.slice(1), 'timeout'),
  'a handler without a promise ends with its response': (one) => Boolean(endingOf(one).lingers) && one.usesCallbacks,
  'a timeout inside a listener is a part of it': (one) => one.framework === 'node:http' && has(one.after, 'timeout'),
  "a timeout's response cannot end once the client has left, and hides a pool's": (one) =>
    one.leavesFirst && Boolean(endingOf(one).usesPool) && (one.isHttp2 || uses(one, 'compression')),
  'a deadline without 408 or 5xx is the outcome once no promise is pending': (one) =>
    uses(one, 'timeout: a timer with') &&
    (one.usesCallbacks ||
      Boolean(endingOf(one).returnsEarly) ||
      (one.framework === 'node:http' && isMountedTwice(one))),
};
