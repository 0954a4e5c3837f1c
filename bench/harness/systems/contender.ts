import type { Load } from '../client.ts';
import type { Server } from '../servers.ts';

/** Keys that begin with `prefix`, numbered from 0. */
export interface Keys {
  readonly prefix: string;
  readonly keys: number;
  /** Whether each read picks a random key. Otherwise every turn reads the same keys in the same order. */
  readonly atRandom?: true;
}

/** A process that holds a copy of the data. */
export interface Replica {
  readonly dataDir: string;
  readonly server: () => Server;
}

/** A running system that can be measured. */
export interface Contender {
  /** Its name for `--only` and in the JSON. */
  readonly id: string;
  /** Its name in tables and plots, with its version. */
  readonly label: string;
  /** Says what its figures stand for: whether writes are durable, and reads linearizable. */
  readonly note: string;
  /** Its processes, with those that serve it alone. */
  readonly servers: readonly Server[];
  /** Its replicas, in the order of `load.servers`. */
  readonly replicas?: readonly Replica[];
  /** Finds the place of the replica that leads the writes; -1 if none does. */
  readonly leader?: () => Promise<number>;
  /** The options of the load client for this system. */
  readonly load: Pick<Load, 'system' | 'servers'> & Partial<Load>;
  /** The keys for reads. */
  readonly reads?: Keys;
}
