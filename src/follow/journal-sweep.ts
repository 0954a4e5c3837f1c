import type { ReadResult } from '../contract/outcomes.ts';
import type { Clock, DecisionsStream, Store } from '../ports.ts';
import { decisionIn } from '../protocol/catch-up.ts';
import { isOfEpochs } from '../protocol/epochs.ts';
import type { Decision } from '../protocol/register.ts';

/**
 * The number of registers that are looked up in the stream at once, and the pause after them: at most 12,800 a
 * second.
 */
const AT_ONCE = 256;
const PAUSE_MS = 20;

export interface SweepParts {
  readonly store: Pick<Store, 'savedAfter' | 'load' | 'commits'>;
  readonly stream: DecisionsStream;
  readonly clock: Clock;
  /** Reads a register, as for a client. */
  readonly read: (name: string, done: (result: ReadResult) => void) => void;
}

/** A decision in the stream, and its sequence. */
export interface StoredDecision {
  readonly name: string;
  readonly sequence: number;
}

/** Returns the decision with the higher sequence. */
export function laterOf<One extends StoredDecision | undefined>(one: One, other: One): One {
  return (one?.sequence ?? 0) < (other?.sequence ?? 0) ? other : one;
}

/** A page of the journal that was compared with the stream. */
export interface SweptPage {
  readonly upTo: number;
  /** The decided registers that the stream lacked. After a repair, those that were published. */
  readonly lacking: readonly string[];
  /** The last decision among those that the stream had. */
  readonly lastHeld: StoredDecision | undefined;
  /** Whether a value was skipped because it is larger than NATS carries at present. */
  readonly isTooLarge: boolean;
}

export interface PageOptions {
  /** The commit that the page follows, and the last one that it may include. */
  readonly after: number;
  readonly last: number;
  /** Whether to publish the decisions that the stream lacks. */
  readonly repairs: boolean;
  /** Returns whether the stream is known to have a register. */
  readonly isStored?: (name: string) => boolean;
}

/**
 * Compares a page of the journal with the stream. If the stream lacks a register that this store does not know to be
 * decided, it is read first: its proposal may have been accepted here and never chosen.
 *
 * The page is complete once nothing is lacking, so the caller repeats it after a repair, and needs no
 * acknowledgements.
 * @throws if the stream or a register gave no answer. The page can be repeated.
 */
export async function sweepPage(
  parts: SweepParts,
  { after, last, repairs, isStored }: PageOptions,
): Promise<SweptPage> {
  const { store, stream, clock, read } = parts;
  const page = await store.savedAfter(after, last);
  const names = [...new Set(page.names)].filter((name) => !isStored?.(name) && !isOfEpochs(name));
  const lacking: string[] = [];
  let lastHeld: StoredDecision | undefined;
  let isTooLarge = false;
  for (let from = 0; from < names.length; from += AT_ONCE) {
    if (from > 0) await new Promise((resolve) => clock.setTimeout(resolve, PAUSE_MS));
    const asked = names.slice(from, from + AT_ONCE);
    const held = await stream.sequencesOf(asked);
    lastHeld = [...held].map(([name, sequence]) => ({ name, sequence })).reduce(laterOf, lastHeld);
    const missing = asked.filter((name) => !held.has(name));
    const own = await store.load(missing);
    const find = (name: string): SweptRegister | Promise<SweptRegister> => {
      const decision = decisionIn(own.get(name));
      return decision === null ? decisionOn(name, read) : { name, decision };
    };
    const found = await Promise.all(missing.map(find));
    for (const { name, decision } of found) {
      if (decision === 'none') continue;
      if (decision !== 'too large' && (!repairs || stream.publish(name, decision))) lacking.push(name);
      else isTooLarge = true;
    }
  }
  return { upTo: page.upTo, lacking, lastHeld, isTooLarge };
}

interface SweptRegister {
  readonly name: string;
  readonly decision: Decision | 'none' | 'too large';
}

/** Reads a register. Members cannot settle one whose value is larger than NATS carries between them. */
function decisionOn(name: string, read: SweepParts['read']): Promise<SweptRegister> {
  return new Promise((resolve, reject) => {
    read(name, (result) => {
      if (result.outcome === 'decided') resolve({ name, decision: result.decision });
      else if (result.outcome === 'empty') resolve({ name, decision: 'none' });
      else if ('heldBytes' in result) resolve({ name, decision: 'too large' });
      else reject(new Error(`Register ${name} could not be read (${result.outcome}).`));
    });
  });
}
