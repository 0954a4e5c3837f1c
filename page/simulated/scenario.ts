import { type Cue, onSent, type Step } from './steps.ts';

/** What the reader is told, from its cue on; from the beginning if it has none. */
export interface Sentence {
  readonly text: string;
  readonly once?: Cue;
}

/** A story of at most a minute. */
export interface Scenario {
  readonly id: string;
  readonly title: string;
  readonly sentences: readonly [Sentence, Sentence, Sentence];
  readonly steps: readonly Step[];
  /** Of virtual time. */
  readonly durationMs: number;
}

export const SEAT = 'seats.14C';
export const alice = { type: 'write', register: SEAT, client: 'Alice', value: 'alice' } as const;
export const bob = { type: 'write', register: SEAT, client: 'Bob', value: 'bob' } as const;
export const carol = { type: 'read', register: SEAT, client: 'Carol' } as const;

/** The home has sent its fast accept, and its own disk does not have it yet. */
export const onFastAccept = (): Cue => onSent('open', 'n1');
