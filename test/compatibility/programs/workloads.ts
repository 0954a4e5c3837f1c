import type { RegisterClient } from '../../../src/index.ts';
import { sleep } from '../../faults/simulation/service/clients/sleep.ts';
import type { Package } from './build.ts';

/** One pass of a workload, with names of its own. */
export interface Round {
  readonly registers: RegisterClient;
  readonly recipes: Package['recipes'];
  /** The first token of all names that share messages. */
  readonly scope: string;
  readonly names: readonly string[];
  readonly value: string;
  /** Writes registers from another process, however long that takes. */
  decide(names: readonly string[]): Promise<void>;
  /** Makes a call for each name, and records those that throw. */
  each(call: (name: string) => Promise<unknown>): Promise<void>;
  /** Runs a loop, and records its failed items. It leaves after `count` items. */
  loop(items: AsyncIterable<object>, count?: number): Promise<void>;
  /** The work that a recipe runs. The fault may begin inside it. */
  work(): Promise<string>;
}

export interface Workload {
  /** The most calls, with small values and with large ones. */
  readonly callsMax: readonly [small: number, large: number];
  /** Whether it reads registers, which are decided before it begins. */
  readonly reads?: true;
  readonly needsScope?: true;
  readonly needsStream?: true;
  run(round: Round): Promise<unknown>;
}

const CALLS = { callsMax: [1_500, 100] } as const;
const READS = { ...CALLS, reads: true } as const;
const FEW = { callsMax: [50, 5] } as const;
const STREAM = { ...FEW, reads: true, needsScope: true, needsStream: true } as const;
/** Longer than the longest fault. */
const WAIT_MS = 90_000;

export const WORKLOADS = {
  write: { ...CALLS, run: ({ each, registers, value }) => each((name) => registers.write(name, value)) },
  'write that loses': { ...READS, run: ({ each, registers }) => each((name) => registers.write(name, 'late')) },
  'write with an id, until it is known': {
    ...FEW,
    run: ({ each, registers, value }) => each((opId) => whileRetryable(() => registers.write(opId, value, { opId }))),
  },
  read: { ...READS, run: ({ each, registers }) => each((name) => registers.read(name)) },
  'find, of empty registers': { ...CALLS, run: ({ each, registers }) => each((name) => registers.find(name)) },
  writeMany: {
    ...CALLS,
    run: ({ loop, registers, names, value }) => loop(registers.writeMany(names.map((name) => ({ name, value })))),
  },
  readMany: {
    ...READS,
    callsMax: [3_000, 3_000],
    run: ({ loop, registers, names }) => loop(registers.readMany(names)),
  },
  list: {
    ...READS,
    needsScope: true,
    run: ({ loop, registers, scope }) => loop(registers.list(`${scope}.>`, { values: true })),
  },
  waitFor: {
    ...FEW,
    run: ({ each, registers, decide }) =>
      each((name) => Promise.all([registers.waitFor(name, { timeoutMs: WAIT_MS }), decide([name])])),
  },
  watch: {
    ...FEW,
    async run({ loop, registers, decide, names }) {
      const watch = registers.watch('>', {});
      // A watch may miss decisions, so it cannot wait for all.
      const deciding = sleep(2_000).then(() => decide(names));
      await Promise.all([loop(watch), deciding.then(() => sleep(2_000)).then(watch.stop)]);
    },
  },
  decisions: {
    ...STREAM,
    run: ({ loop, registers, scope, names }) => loop(registers.decisions({ pattern: `${scope}.>` }), names.length),
  },
  'decisions, durable': {
    ...STREAM,
    run: ({ loop, registers, scope, names }) =>
      loop(registers.decisions({ pattern: `${scope}.>`, durable: scope }), names.length),
  },
  mirror: {
    ...STREAM,
    async run({ each, registers, scope }) {
      await using mirror = await registers.mirror(`${scope}.>`);
      await each((name) => mirror.readBytes(name));
    },
  },
  retire: { callsMax: [5, 5], reads: true, run: ({ each, registers }) => each((name) => registers.retire(name)) },
  ping: { ...FEW, run: ({ each, registers }) => each((name) => registers.ping(name)) },
  claim: { ...FEW, run: ({ each, recipes, registers }) => each((name) => recipes.claim(registers, name, 'ann')) },
  'commit and fateOf': {
    ...FEW,
    run: ({ each, recipes, registers, work }) =>
      each((name) => Promise.all([recipes.fateOf(registers, name, 2_000), recipes.commit(registers, name, work())])),
  },
  'elect and nextTerm': {
    ...FEW,
    run: ({ each, recipes, registers }) =>
      each(async (electionName) => {
        const term = await recipes.elect(registers, electionName, 'ann');
        const next = recipes.nextTerm(registers, electionName, term, { timeoutMs: WAIT_MS });
        await recipes.elect(registers, electionName, 'bob', await recipes.currentTerm(registers, electionName));
        await next;
      }),
  },
  lead: {
    callsMax: [5, 5],
    run: ({ each, recipes, registers, work }) =>
      each((electionName) => recipes.lead(registers, electionName, () => work().then(() => sleep(8_000)))),
  },
  runOnce: {
    ...FEW,
    run: ({ each, recipes, registers, work }) => each((job) => recipes.runOnce(registers, job, 'ann', work)),
  },
  withIdempotencyKey: {
    ...FEW,
    run: ({ each, recipes, registers, work }) => each((key) => recipes.withIdempotencyKey(registers, key, work)),
  },
  runIdempotent: {
    ...FEW,
    run: ({ each, recipes, registers, scope, work }) =>
      each((key) => recipes.runIdempotent(registers, { scope, caller: 'ann', key, payload: 1 }, work)),
  },
  SharedLog: {
    ...FEW,
    async run({ each, loop, recipes, registers, scope, value }) {
      const log = new recipes.SharedLog<string>(registers, scope);
      await each(() => log.append([value, value]));
      await loop(log.read());
    },
  },
} satisfies Record<string, Workload>;

async function whileRetryable(call: () => Promise<unknown>): Promise<unknown> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!Object(error).isRetryable) throw error;
      await sleep(500);
    }
  }
}
