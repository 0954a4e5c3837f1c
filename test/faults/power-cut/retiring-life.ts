import type { Store } from '../../../src/common/ports.ts';
import { type Change, type RegisterState, UNTOUCHED } from '../../../src/protocol/register.ts';
import { below, entryOf, erased, listOf } from '../../store/retiring.ts';
import { filesWith } from '../../support/files-with.ts';
import type { Said } from './operations.ts';
import type { Promises } from './promises.ts';

/*
 * Each save here is a round: it writes registers below `log.<round>` and `kept.<round>`, lists them, notes one as undecided
 * at a peer, and retires those below `log.<round>`. That thins one block and makes a hole of two. The large value of
 * every second round makes the file shrink.
 */

const BALLOT = { round: 1, member: 'n1', incarnation: 1 };

function changeOf(name: string, valueBytes: number): Change {
  const proposal = { opId: 'op', value: Buffer.alloc(valueBytes, `${name} `) };
  return {
    name,
    before: UNTOUCHED,
    after: { promised: BALLOT, accepted: { ballot: BALLOT, proposal }, decided: false },
  };
}

/** The saves of a round, apart from a later state of the first register. */
function savesOf(round: number): Change[][] {
  return [
    [changeOf(`log.${round}.a`, 1_500), changeOf(`kept.${round}.a`, 100)],
    // These split the first page of the journal, which keeps a copy of the row before them.
    [changeOf(`kept.${round}.b`, 3_000)],
    [changeOf(`kept.${round}.c`, 3_000)],
    [changeOf(`log.${round}.b`, round % 2 === 0 ? 3_000 : 60_000)],
  ];
}

export async function writeAndRetire(store: Store, rounds: readonly number[], say: (said: Said) => void) {
  for (const round of rounds) {
    say({ type: 'begins', save: round });
    for (const changes of savesOf(round)) await store.save(changes);
    const name = `log.${round}.a`;
    const before = (await store.load([name])).get(name) as RegisterState;
    await store.save([{ name, before, after: { ...before, decided: true } }]);
    say({ type: 'saved', save: round });
    await listOf(store);
    store.noteFollowed('n2', { storeId: 'store-of-n2', commit: 1, further: { commit: 2, undecided: [name] } });
    await store.save([entryOf(store.retired.entries + 1, below('log', round + 1))]);
    say({ type: 'retired', before: round + 1 });
    await erased(store);
    say({ type: 'erased', before: round + 1 });
  }
}

/** @returns what the store has lost or failed to erase; undefined if it keeps its promises. */
export async function problemWithRetiring(store: Store, promises: Promises, dataDir: string) {
  const mark = store.retired.markOf('log', '') ?? 0;
  if (mark < promises.retiredBefore) return `its mark is ${mark} after ${promises.retiredBefore} was acknowledged`;
  const early = tracesBefore(promises.erasedBefore, dataDir);
  if (early !== '') return `${early} has registers that were reported as erased`;
  await erased(store);
  const late = tracesBefore(mark, dataDir);
  if (late !== '') return `${late} has retired registers after the pass was resumed`;
  const live: string[] = [];
  for (const round of promises.begun) {
    const changes = savesOf(round)
      .flat()
      .filter(({ name }) => !store.retired.covers(name));
    const states = await store.load(changes.map(({ name }) => name));
    const isRight = ({ name, after }: Change) =>
      states.has(name) ? textOf(states.get(name)) === textOf(after) : !promises.saved.includes(round);
    if (!changes.every(isRight)) return `a register of round ${round} is not retired, and has lost its value`;
    live.push(...states.keys());
  }
  if (store.registers !== live.length) return `it counts ${store.registers} registers, and has ${live.length}`;
  const listed = (await listOf(store)).join();
  return listed === live.sort().join() ? undefined : `it lists ${listed}, and has ${live}`;
}

function tracesBefore(round: number, dataDir: string): string {
  const rounds = Array.from({ length: round }, (_, at) => at).join('|');
  return round === 0 ? '' : filesWith(dataDir, new RegExp(`log\\.(${rounds})\\.`)).join();
}

function textOf(state: RegisterState | undefined): string {
  return Buffer.from(state?.accepted?.proposal.value ?? []).toString();
}
