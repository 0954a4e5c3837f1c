import { pathToFileURL } from 'node:url';
import { connect } from 'nats';
import { type Connect, PATIENCE_MS } from './store.ts';

/** Makes each `create` a first request to `runIdempotent`, with the name as its key. */
export const connectIdempotent: Connect = async ({ servers, library }) => {
  const root = pathToFileURL(library);
  const { createRegisters } = (await import(root.href)) as typeof import('../../../src/index.ts');
  const recipes = new URL('recipes/index.js', root);
  const { runIdempotent } = (await import(recipes.href)) as typeof import('../../../src/recipes/index.ts');
  const connection = await connect({ servers });
  const registers = createRegisters(connection, { timeoutMs: PATIENCE_MS });
  return {
    create: async (key) => {
      const request = { scope: 'payments', caller: 'ann', key, payload: { amount: 20 } };
      const { result, isReplay } = await runIdempotent(registers, request, () => key);
      if (isReplay || result !== key) throw new Error(`The new key ${key} got ${isReplay ? 'a replay' : result}.`);
    },
    read: () => Promise.reject(new Error('Idempotent requests have no reads.')),
    close: () => connection.close(),
  };
};
