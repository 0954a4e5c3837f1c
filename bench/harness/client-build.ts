import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { LoadClient } from './client.ts';
import { buildGo, GOPATH } from './go-build.ts';

const SOURCES = fileURLToPath(new URL('./client/', import.meta.url));
const ETCD_LIBRARY = join(GOPATH, 'src/go.etcd.io/etcd/etcdserver/etcdserverpb');

export interface BuiltClient {
  readonly client: LoadClient;
  /** Whether it can talk to etcd, which takes etcd's Go library. */
  readonly speaksEtcd: boolean;
}

/**
 * Builds the load client.
 * @param wantsEtcd false leaves out the library of etcd, which takes a minute to compile.
 */
export async function buildClient(tell: (line: string) => void, wantsEtcd = false): Promise<BuiltClient> {
  const speaksEtcd = wantsEtcd && existsSync(ETCD_LIBRARY);
  const program = { name: 'client', sources: SOURCES, tags: speaksEtcd ? ['etcd'] : [] };
  return { client: [await buildGo(program, tell)], speaksEtcd };
}
