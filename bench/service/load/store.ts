import type { Options } from './options.ts';

/** A store as a service sees it: through the library that its authors give to Node. */
export interface Store {
  /** The process that calls the library, if it is not this one. */
  readonly pid?: number | undefined;
  /** Resolves once this very call has made the key. @throws for anything else. */
  create(name: string, value: Buffer): Promise<void>;
  /** Gives the value; nothing where the key does not exist. */
  read(name: string): Promise<Uint8Array | null | undefined>;
  close(): unknown;
}

export type Connect = (options: Pick<Options, 'servers' | 'library' | 'bucket' | 'operation'>) => Promise<Store>;

/** How long a call may take. It is the same for all: a call that takes long is slow, and not wrong. */
export const PATIENCE_MS = 60_000;
