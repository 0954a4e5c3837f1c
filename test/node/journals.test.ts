import { expect, test } from 'vitest';
import { JOURNAL_END, JOURNAL_START } from '../../src/common/formats/journal.ts';
import { Journals, type JournalsParts } from '../../src/node/journals.ts';
import type { Credentials } from '../../src/protocol/membership.ts';
import { contextOf } from '../support/member/context.ts';
import { settled } from '../support/member/manual-clock.ts';
import { processOf } from '../support/member/process.ts';

const ADMITTED = processOf('n2');
const RESTARTED = processOf('n2', { session: 'not-admitted' });
const OTHER_STORE = processOf('n2', { storeId: 'other' });

/** Returns the member whose page a source of n1 takes for a journal, if a process answers; undefined if it takes none. */
async function taken(kind: 'sourceOf' | 'admittedSourceOf', member: string, sender: Credentials) {
  const { context, asked } = contextOf();
  const peers = { trusts: ({ session }: Credentials) => session === ADMITTED.session };
  const parts = { peers, acceptor: {}, learner: { held: new Set() }, reader: { read: () => undefined } };
  const source = new Journals(context, parts as unknown as JournalsParts)[kind]({
    member,
    storeId: `disk-of-${member}`,
  });
  const page = source({ type: 'pull', after: JOURNAL_END, withProposals: false });
  asked[0]?.answer({ type: 'pulled', sender, next: JOURNAL_START, registers: [] });
  return (await Promise.race([page, settled()]))?.sender.member;
}

test.each([
  { kind: 'admittedSourceOf', expected: ['n2', undefined, undefined] },
  { kind: 'sourceOf', expected: ['n2', 'n2', undefined] },
] as const)(
  '$kind takes pages of the named store only, and of the admitted process if it says so',
  async ({ kind, expected }) => {
    const senders = [ADMITTED, RESTARTED, OTHER_STORE];
    expect(await Promise.all(senders.map((sender) => taken(kind, 'n2', sender)))).toEqual(expected);
  },
);

test.each(['admittedSourceOf', 'sourceOf'] as const)('%s reads the own journal without the network', async (kind) => {
  expect(await taken(kind, 'n1', ADMITTED)).toBe('n1');
});
