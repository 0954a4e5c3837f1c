import type { RecordedEvent } from '../recording.ts';

interface Asked {
  readonly register: string;
  readonly client: string;
  /** The member that is asked; whoever takes the writes, or is up, unless given. */
  readonly member?: string;
}

/** What is done to a cluster: by a scenario, or by a reader who acts in its past. */
export type StageAction =
  | ({
      readonly type: 'write';
      readonly value: string;
      /** A new one unless given. */
      readonly opId?: string | undefined;
      /** The client asks again with the same operation id until it knows the outcome, unless this is set. */
      readonly isOnce?: boolean;
      /** The first answer never gets to the client. */
      readonly losesAnswer?: boolean;
    } & Asked)
  | ({ readonly type: 'read' } & Asked)
  /** `replace`: another machine takes the place of this member, which is lost for good. */
  | {
      readonly type: 'kill' | 'restart' | 'pause' | 'resume' | 'cut' | 'wipe' | 'replace';
      readonly member: string;
    }
  /** Connects one member again, or all. */
  | { readonly type: 'heal'; readonly member?: string };

/** An action at a moment of the recording. */
export type TimedStageAction = StageAction & { readonly atMs: number };

/** Tells the event that something waits for, which `soFar` ends with. */
export type Cue = (event: RecordedEvent, soFar: readonly RecordedEvent[]) => boolean;

/** An action of a scenario: at a moment, or that long after its cue. */
export type Step = TimedStageAction & { readonly once?: Cue };

/** The first such message that leaves, of anybody or of one member; the second and so on if `times` says so. */
export function onSent(type: string, from?: string, times = 1): Cue {
  return (event, soFar) => {
    const is = (one: RecordedEvent) =>
      one.type === 'sent' && one.message.type === type && (from === undefined || one.from === from);
    return is(event) && soFar.filter(is).length === times;
  };
}

export function onChosen(register: string): Cue {
  return (event) => event.type === 'chosen' && event.register === register;
}

export function onState(member: string, state: string): Cue {
  return (event) => event.type === 'state' && event.member === member && event.state === state;
}

export function onReturned(outcome: string): Cue {
  return (event) => event.type === 'returned' && event.outcome === outcome;
}

export function onLearned(member: string): Cue {
  return (event) => event.type === 'learned' && event.member === member;
}
