import { once } from 'node:events';
import { onTestFinished } from 'vitest';
import type { Registers } from '../../../src/index.ts';
import { lead, type OwnTerm } from '../../../src/recipes/index.ts';

/** Calls `lead` until the end of the test, with work that lasts until its signal aborts. */
export function campaign(registers: Registers, electionName: string, leaseMs?: number) {
  const shutdown = new AbortController();
  const terms: OwnTerm[] = [];
  const work = (term: OwnTerm) => {
    terms.push(term);
    return once(term.signal, 'abort');
  };
  const ended = lead(registers, electionName, work, { signal: shutdown.signal, leaseMs }).catch(
    (error: unknown) => error,
  );
  const stop = () => {
    shutdown.abort();
    return ended;
  };
  onTestFinished(async () => void (await stop()));
  return { terms, epochs: () => terms.map(({ epoch }) => epoch), ended, stop };
}
