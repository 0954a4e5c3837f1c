import type { SteleError } from '../../../src/common/contract/errors.ts';
import { compactStore } from '../../../src/store/compact.ts';

/** Compacts a store, and prints why that failed. */
await compactStore(process.argv[2] as string).catch(({ code, message }: SteleError) => {
  process.stdout.write(`${code}: ${message}`);
});
