import type { Contender } from '../../harness/systems/contender.ts';
import { connectEtcd } from './etcd.ts';
import { connectJetStream } from './jetstream.ts';
import { connectStele } from './stele.ts';
import type { Connect, Store } from './store.ts';

const CONNECT: Record<string, Connect> = { stele: connectStele, jetstream: connectJetStream, etcd: connectEtcd };
export const VALUE = Buffer.alloc(64, 'x');

/** Connects to a system through its library, in order to write. */
export function connectWriter({ system, servers, library = '', bucket = '' }: Contender['load']): Promise<Store> {
  const connect = CONNECT[system];
  if (connect === undefined) throw new Error(`There is no library for ${system}.`);
  return connect({ servers: [...servers], library, bucket, operation: 'create' });
}
