import { AsyncResource } from 'node:async_hooks';
import type { RequestListener } from 'node:http';
import type { RegisterClient } from '../../../../src/index.ts';
import type * as recipes from '../../../../src/recipes/index.ts';
import type { Mutex } from '../mutex.ts';
import type { Scenario } from '../scenario.ts';

/** The recipes of a release, with a client of that release. */
export interface Release {
  readonly recipes: typeof recipes;
  readonly registers: RegisterClient;
}

/** One copy of the service of a scenario. */
export interface Copy {
  readonly scenario: Scenario;
  /** Undefined for the application without stele. */
  readonly stele: (Release & { readonly options: recipes.HttpIdempotencyOptions<unknown[]> }) | undefined;
  readonly hasTimeout: boolean;
  /** Comes just before the handler. */
  readonly mutex?: Mutex;
  readonly path: string;
  /** Does the handler's work on the body that it sees, and returns the receipt. */
  work(body: unknown): Promise<string>;
  /** Does more work after the response. */
  linger(): Promise<void>;
  /** Runs a job in the queue that all requests share. */
  enqueue(job: () => unknown): Promise<unknown>;
  /** Notes when a handler ends. */
  track<Result>(handling: Promise<Result>): Promise<Result>;
}

export const isMountedTwice = ({ mount }: Scenario) => mount === 'twice' || mount === 'two scopes';

/** Returns the middleware for the second mounting. */
export function innerOf({ stele, scenario }: Copy): Copy['stele'] {
  if (stele === undefined || scenario.mount !== 'two scopes') return stele;
  return { ...stele, options: { ...stele.options, scope: `${stele.options.scope}-inner` } };
}

/** Middleware of other people. Its name begins with its purpose, and a stack has one for each purpose at most. */
export interface Part<Mount = unknown> {
  /** Before stele, it puts the word `visitor` into all that it makes for one request. After it, it makes constants. */
  readonly make: (isEarlier: boolean) => Mount;
  readonly isAlwaysEarlier?: boolean;
  /** Whether it reads bodies without leaving all of them where stele looks. */
  readonly hidesBody?: boolean;
}

/** Returns a timeout for each status with which services answer at their deadline. */
export const deadlinesOf = <Made>(make: (status: number) => Made): Record<string, Made> => ({
  'timeout: a timer': make(504),
  ...Object.fromEntries([200, 202, 429].map((status) => [`timeout: a timer with ${status}`, make(status)])),
});

/** A way in which a handler ends. */
export interface Ending<End = unknown> {
  readonly end: End;
  /** The status by which `releaseOn` checks it, if it is an error. */
  readonly error?: number;
  /** Whether it responds from a callback that has lost its async context. */
  readonly usesPool?: boolean;
  /** Whether the work and the watching of the response are a job of the queue too. */
  readonly isJob?: boolean;
  /** Whether the handler's promise may settle before it has responded. */
  readonly returnsEarly?: boolean;
  /** Whether Node takes its body only from `compression`, so that every client must accept gzip. */
  readonly needsGzip?: boolean;
  /** The function of adapters.ts that takes the whole request. That file is slow to load. */
  readonly adapter?: 'serveTrpc' | 'serveYoga';
  /** Whether Node refuses the response only after it is stored. A retry then gets the same error. */
  readonly failsLate?: boolean;
  /** Whether it calls `linger`. */
  readonly lingers?: boolean;
}

/** What the scenarios of one framework are drawn from. */
export interface Kit {
  readonly parts: Record<string, Part>;
  readonly endings: Record<string, Ending>;
  readonly mounts: readonly string[];
  readonly hasHttp2: boolean;
  build(copy: Copy): RequestListener | Promise<RequestListener>;
}

/** Makes the middleware of a copy that comes before stele, and that after it. */
export function stackOf<Mount>(parts: Record<string, Part<Mount>>, { scenario, hasTimeout }: Copy): [Mount[], Mount[]] {
  const made = (names: readonly string[], isEarlier: boolean) =>
    names.filter((name) => hasTimeout || !name.startsWith('timeout')).map((name) => named(parts, name).make(isEarlier));
  return [made(scenario.before, true), made(scenario.after, false)];
}

/** Calls back in a context of its own, as a pool of connections does. */
export const fromPool = AsyncResource.bind((callback: () => unknown) => void setImmediate(callback));

/** Calls back from a pool, and waits for that. */
export const awaitPool = (callback: () => unknown) =>
  new Promise<void>((resolve) => fromPool(() => resolve(void callback())));

export function named<Item>(items: Record<string, Item>, name: string): Item {
  return items[name] ?? fail(new Error(`There is no "${name}".`));
}

export function fail(error: unknown = new Error('declined')): never {
  throw error;
}
