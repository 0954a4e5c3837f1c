import type { HomeMove } from './home-moves.ts';

/** One thing that happens. Acceptors and actors are named by their place in the state. */
export type Event =
  | { readonly type: 'deliver'; readonly acceptor: number; readonly sent: number }
  | { readonly type: 'save' | 'restart acceptor' | 'lose disk'; readonly acceptor: number }
  /** `peer` is undefined for the journal of another cluster. */
  | { readonly type: 'copy'; readonly acceptor: number; readonly peer: number | undefined }
  | { readonly type: 'ask' | 'hear' | HomeMove['type']; readonly actor: number };
