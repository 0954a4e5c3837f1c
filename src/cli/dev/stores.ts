import { mkdir, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { BadInputError, StoreExistsError } from '../../common/contract/errors.ts';
import { findCause } from '../../store/failures.ts';
import { ifThere, storeFileOf } from '../../store/files.ts';
import { initStore } from '../../store/init.ts';
import { DEFAULT_NODES } from '../options.ts';

/** The description of a development cluster in its directory. Once it is `complete`, no store is created any more. */
const CLUSTER = z.object({ members: z.array(z.string()).min(1), complete: z.boolean() });
type DevCluster = z.infer<typeof CLUSTER>;

/**
 * Creates the stores of a development cluster, unless they exist.
 * @param nodes the number of members. By default the present number, or three.
 * @returns the ids of the members, which are also the names of their directories.
 * @throws BadInputError if the directory cannot be used, or has a cluster of another size or some other store.
 */
export async function prepareStores(dataDir: string, nodes?: number): Promise<string[]> {
  const file = fileOf(dataDir);
  try {
    const found = await readCluster(file);
    if (found !== undefined && found.members.length !== (nodes ?? found.members.length)) {
      throw new BadInputError(
        `${dataDir} holds a cluster of ${found.members.length} (${found.members.join(', ')}), but --nodes is ${nodes}. Leave --nodes out to run this cluster, change its members with \`stele members\` while it runs, choose another directory with --data, or delete ${dataDir} with all its registers.`,
      );
    }
    if (found?.complete) return found.members;
    const members = found?.members ?? Array.from({ length: nodes ?? DEFAULT_NODES }, (_, index) => `n${index + 1}`);
    await mkdir(dataDir, { recursive: true, mode: 0o700 });
    if (found === undefined) await refuseOtherStores(dataDir, members);
    await writeCluster(file, { members, complete: false });
    for (const member of members) {
      await initStore({ dataDir: join(dataDir, member), member, members }).catch((error: unknown) => {
        // An interrupted earlier run created it.
        if (!(error instanceof StoreExistsError)) throw error;
      });
    }
    // Members start only after this. So a store that is missing later was lost, and must not come back empty.
    await writeCluster(file, { members, complete: true });
    return members;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    const { cause, next } = await findCause(error, dataDir, []);
    throw new BadInputError(
      `${dataDir} cannot hold a cluster: ${cause}. Nothing was started. ${next}, or choose another directory with --data (STELE_DATA).`,
      error,
    );
  }
}

/** Saves the members for the next run. */
export function rememberMembers(dataDir: string, members: readonly string[]): Promise<void> {
  return writeCluster(fileOf(dataDir), { members: [...members], complete: true });
}

/** Lists the stores in the directory of a cluster: the member of each, by a key that no other store has. */
export async function storesIn(dataDir: string): Promise<ReadonlyMap<string, string>> {
  const stores = new Map<string, string>();
  for (const { name: id } of (await readdir(dataDir, { withFileTypes: true })).filter((entry) => entry.isDirectory())) {
    const found = await ifThere(stat(storeFileOf(join(dataDir, id))));
    if (found !== undefined) stores.set(`${id} ${found.ino} ${found.birthtimeMs}`, id);
  }
  return stores;
}

async function refuseOtherStores(dataDir: string, members: readonly string[]): Promise<void> {
  const others = (await readdir(dataDir)).filter((name) => members.includes(name));
  if (others.length === 0) return;
  throw new BadInputError(
    `${dataDir} holds ${others.join(', ')}, which \`stele dev\` did not make. Run those with \`stele node\`, or choose another directory with --data.`,
  );
}

function fileOf(dataDir: string): string {
  return join(dataDir, 'cluster.json');
}

async function readCluster(file: string): Promise<DevCluster | undefined> {
  try {
    return CLUSTER.parse(JSON.parse(await readFile(file, 'utf8')));
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    if (syscall !== undefined) throw error;
    throw new BadInputError(
      `${file} is damaged: \`stele dev\` did not write it like this. Repair it, or choose another directory with --data.`,
      error,
    );
  }
}

/** Replaces the file atomically. */
async function writeCluster(file: string, cluster: DevCluster): Promise<void> {
  await writeFile(`${file}.new`, `${JSON.stringify(cluster)}\n`, { flush: true, mode: 0o600 });
  await rename(`${file}.new`, file);
}
