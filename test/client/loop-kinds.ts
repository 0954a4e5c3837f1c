import type { RegisterClient } from '../../src/index.ts';
import { SharedLog } from '../../src/recipes/index.ts';
import { publishDecisions } from '../support/decisions-stream.ts';
import type { ServiceWorld } from '../support/service-world.ts';

/** The registers of one test: `<scope>.0`, `<scope>.1` and so on, each with the same list of one value. */
export interface Stock {
  readonly scope: string;
  readonly names: readonly string[];
  readonly value: readonly string[];
}

/** One way to iterate over registers. */
export interface LoopKind {
  readonly name: string;
  /** Whether it waits for further items. */
  readonly isEndless: boolean;
  /** Makes the call. */
  call(registers: RegisterClient, stock: Stock, options: { signal?: AbortSignal }): AsyncIterable<object>;
  /** Provides the items, after the call. */
  supply(world: ServiceWorld, stock: Stock): Promise<void> | void;
}

function hold({ member }: ServiceWorld, { names, value }: Stock): void {
  const bytes = new TextEncoder().encode(JSON.stringify(value));
  for (const name of names) member.hold(name, bytes);
}

const publish = ({ client }: ServiceWorld, { names, value }: Stock) =>
  publishDecisions(client, names, JSON.stringify(value));

const finite = (name: string, call: LoopKind['call'], supply = hold) => ({ name, isEndless: false, call, supply });
const endless = (name: string, call: LoopKind['call']) => ({ name, isEndless: true, call, supply: publish });

export const LOOP_KINDS: readonly LoopKind[] = [
  finite(
    'writeMany',
    (registers, { names, value }, options) =>
      registers.writeMany(
        names.map((name) => ({ name, value })),
        options,
      ),
    () => undefined,
  ),
  finite('readMany', (registers, { names }, options) => registers.readMany(names, options)),
  finite('list', (registers, { scope }, options) => registers.list(`${scope}.>`, options)),
  finite('list with values', (registers, { scope }, options) =>
    registers.list(`${scope}.>`, { ...options, values: true }),
  ),
  finite('SharedLog.read', (registers, { scope }, options) => new SharedLog(registers, scope).read(0, options)),
  endless('watch', (registers, { scope }, options) => registers.watch(`${scope}.>`, options)),
  endless('decisions', (registers, { scope }, options) => registers.decisions({ ...options, pattern: `${scope}.>` })),
  endless('durable decisions', (registers, { scope }, options) =>
    registers.decisions({ ...options, pattern: `${scope}.>`, durable: scope }),
  ),
];
