import type { Identity } from '../common/ports.ts';
import { storeFileOf } from './files.ts';
import { Database } from './sqlite/database.ts';
import { readIdentity } from './sqlite/identity.ts';

/**
 * Reads the names of the cluster and the member from a store that this process has not opened. It takes no lock and
 * changes nothing. The names never change, so it can ignore the write-ahead log.
 * @returns undefined if they cannot be read. Opening the store then says why.
 */
export async function peekNames(dataDir: string): Promise<Pick<Identity, 'cluster' | 'member'> | undefined> {
  const file = storeFileOf(dataDir);
  let database: Database | undefined;
  try {
    database = await Database.openBeside(file);
    const { cluster, member } = await readIdentity(database, file);
    return { cluster, member };
  } catch {
    return undefined;
  } finally {
    await database?.close().catch(() => undefined);
  }
}
