import { expect, test } from 'vitest';
import type { QuorumRead, Target } from '../../../src/node/follow/copy.ts';
import { JournalFollower } from '../../../src/node/follow/follower.ts';
import { ReadWindow } from '../../../src/node/follow/read-window.ts';
import { GoneError, type Source } from '../../../src/node/follow/source.ts';
import type { Decision } from '../../../src/protocol/register.ts';
import { contextOf } from '../../support/member/context.ts';
import { processOf } from '../../support/member/process.ts';

const DECISION: Decision = {
  ballot: { round: 1, member: 'n2', incarnation: 1 },
  proposal: { opId: 'op', value: new Uint8Array(1) },
};

/** A journal with one register in each commit and page. Names that begin with `marked` are marked as decided. */
function journalOf(names: readonly string[]): Source {
  return async ({ after: { commit }, names: asked }) => ({
    type: 'pulled',
    sender: { ...processOf('n2'), commits: names.length },
    next: { commit: commit + 1, skip: asked?.length ?? 0 },
    registers: (asked ?? names.slice(commit, commit + 1)).map((name) => ({
      name,
      accepted: DECISION,
      decided: name.startsWith('marked'),
    })),
  });
}

function targetOf(held: string[]): Target {
  return {
    lacking: (names) => names.filter((name) => !held.includes(name)),
    take: (decides) => held.push(...decides.map(({ name }) => name)),
  };
}

async function namesFrom(follower: JournalFollower, onPage = () => 0): Promise<string[]> {
  const names: string[] = [];
  for await (const { registers } of follower.pages()) {
    names.push(...registers.map(({ name }) => name));
    onPage();
  }
  return names;
}

test('it ends where a growing journal ended at first, and continues there', async () => {
  const names = ['a', 'b'];
  const follower = new JournalFollower(journalOf(names));
  expect(await namesFrom(follower, () => names.push('later'))).toEqual(['a', 'b']);
  expect(await namesFrom(follower)).toEqual(['later', 'later']);
});

test('a page that its caller did not finish comes again', async () => {
  const follower = new JournalFollower(journalOf(['a', 'b', 'c']));
  for await (const { registers } of follower.pages()) if (registers[0]?.name === 'b') break;
  expect(await namesFrom(follower)).toEqual(['b', 'c']);
});

test('without reads, the target gets the marked decisions that it lacks, and the others stay undecided', async () => {
  const held = ['marked.1'];
  const follower = new JournalFollower(journalOf(['marked.1', 'voted', 'marked.2']), { target: targetOf(held) });
  await namesFrom(follower);
  expect(held).toEqual(['marked.1', 'marked.2']);
  expect(follower).toMatchObject({ commit: 3, undecided: ['voted'], settledCommit: 1 });
});

test('it fetches no value that the journal does not mark as decided', async () => {
  const journal = journalOf(['voted', 'marked']);
  const fetched: string[] = [];
  const source: Source = (pull) => {
    fetched.push(...(pull.names ?? []));
    return journal(pull);
  };
  await namesFrom(new JournalFollower(source, { target: targetOf([]), withProposals: false }));
  expect(fetched).toEqual(['marked']);
});

test('it does not pass a register that could not be read', async () => {
  const held: string[] = [];
  let hasQuorum = false;
  const read: QuorumRead = (_, done) =>
    done(hasQuorum ? { outcome: 'decided', decision: DECISION } : { outcome: 'unavailable' });
  const follower = new JournalFollower(journalOf(['marked', 'voted']), { target: targetOf(held), read });
  await expect(namesFrom(follower)).rejects.toThrow(GoneError);
  expect(follower.commit).toBe(1);
  hasQuorum = true;
  await namesFrom(follower);
  expect(held).toEqual(['marked', 'voted']);
});

test('after reads have failed, it tries half as many as it did', async () => {
  const names = Array.from({ length: 12 }, (_, at) => `voted.${at}`);
  const onePage: Source = async (pull) => await journalOf(names)({ ...pull, names });
  let reads = 0;
  const read: QuorumRead = (_, done) => {
    reads += 1;
    done({ outcome: 'unavailable' });
  };
  const follower = new JournalFollower(onePage, {
    target: targetOf([]),
    read,
    window: new ReadWindow(contextOf().context),
  });
  const counts: number[] = [];
  for (let step = 0; step < 3; step += 1) {
    reads = 0;
    await follower.step();
    counts.push(reads);
  }
  expect(counts).toEqual([4, 2, 1]);
});
