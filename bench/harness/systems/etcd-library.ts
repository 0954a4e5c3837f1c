import { urlOfTool } from '../../../scripts/tools.ts';

/** The part of a client of `etcd3` that the benchmarks call. That package is not there when the types are checked. */
export interface EtcdClient {
  if(key: string, column: 'Create', comparison: '==', revision: number): Transaction;
  put(key: string): { value(value: Buffer): Put };
  get(key: string): { buffer(): Promise<Buffer | null> };
  getAll(): { prefix(prefix: string): { keys(): Promise<string[]> } };
  readonly kv: { txn(request: { success: { request_put: { key: Buffer; value: Buffer } }[] }): Promise<unknown> };
  close(): void;
}

type Put = object;

interface Transaction {
  then(put: Put): { commit(): Promise<{ succeeded: boolean }> };
}

interface EtcdOptions {
  readonly hosts: readonly string[];
  readonly defaultCallOptions?: () => { deadline: number };
}

/** Makes a client of etcd's library for Node, which is installed at the first call. */
export async function createEtcdClient(options: EtcdOptions): Promise<EtcdClient> {
  const { Etcd3 } = await import(await urlOfTool('etcd3', 'etcd3'));
  return new Etcd3(options);
}
