import type { Store } from '../../../src/common/ports.ts';
import { formatBallot } from '../../../src/protocol/ballot.ts';

interface ShownState {
  readonly promised: string;
  readonly accepted: string | null;
  readonly opId: string | null;
  readonly base64: string | null;
  readonly decided: boolean;
}

/** The states of all registers, by member and name. */
export type Recorded = Record<string, Record<string, ShownState>>;

/** Shows the state of every register in a store. */
export async function showStates(store: Store): Promise<Record<string, ShownState>> {
  const names = new Set<string>();
  for (let commit = 0; commit < store.commits;) {
    const page = await store.savedAfter(commit);
    for (const name of page.names) names.add(name);
    commit = page.upTo;
  }
  const states = await store.load([...names].sort());
  return Object.fromEntries(
    Array.from(states, ([name, { promised, accepted, decided }]) => [
      name,
      {
        promised: formatBallot(promised),
        accepted: accepted === null ? null : formatBallot(accepted.ballot),
        opId: accepted?.proposal.opId ?? null,
        base64: accepted === null ? null : Buffer.from(accepted.proposal.value).toString('base64'),
        decided,
      },
    ]).sort(([a], [b]) => (String(a) < String(b) ? -1 : 1)),
  );
}
