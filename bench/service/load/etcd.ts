import { createEtcdClient } from '../../harness/systems/etcd-library.ts';
import { type Connect, PATIENCE_MS } from './store.ts';

export const connectEtcd: Connect = async ({ servers }) => {
  const etcd = await createEtcdClient({
    hosts: servers.map((server) => `http://${server}`),
    defaultCallOptions: () => ({ deadline: Date.now() + PATIENCE_MS }),
  });
  return {
    create: async (name, value) => {
      const made = await etcd.if(name, 'Create', '==', 0).then(etcd.put(name).value(value)).commit();
      if (!made.succeeded) throw new Error(`${name}, which nobody else makes, is there already.`);
    },
    read: (name) => etcd.get(name).buffer(),
    close: () => etcd.close(),
  };
};
