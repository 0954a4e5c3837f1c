import { pathToFileURL } from 'node:url';
import { connect } from 'nats';
import { type Connect, PATIENCE_MS } from './store.ts';

/** Holds two or three keys, so that each is forgotten long before it is read again. */
const COLD_BYTES = 1_024;

export const connectStele: Connect = async ({ servers, library, operation }) => {
  const { createRegisters } = (await import(pathToFileURL(library).href)) as typeof import('../../../src/index.ts');
  const connection = await connect({ servers });
  const cache = operation === 'read' ? { cacheBytesMax: COLD_BYTES } : {};
  const registers = createRegisters(connection, { timeoutMs: PATIENCE_MS, ...cache });
  return {
    create: async (name, value) => {
      const { outcome } = await registers.write(name, value);
      if (outcome !== 'won') throw new Error(`The write of ${name}, which nobody else writes, ${outcome}.`);
    },
    read: (name) => registers.readBytes(name),
    close: () => connection.close(),
  };
};
