import { expect, test } from 'vitest';
import { JOURNAL_START } from '../../../src/common/formats/journal.ts';
import { JournalPages } from '../../../src/node/follow/journal-pages.ts';
import { UNTOUCHED } from '../../../src/protocol/register.ts';
import { contextOf } from '../../support/member/context.ts';
import { DECIDED } from '../../support/member/test-store.ts';

test('a filter leaves the unwanted registers out of a page, which still passes them', async () => {
  const { context, store } = contextOf();
  await store.save(['a', 'b'].map((name) => ({ name, before: UNTOUCHED, after: DECIDED })));
  const pages = new JournalPages(context, { journalEnd: { commit: 1, openingsAfter: 1, incarnation: 0, opening: 0 } });
  const page = await pages.read(
    { type: 'pull', after: JOURNAL_START, withProposals: true },
    { isWanted: (name) => name === 'b' },
  );
  expect(page).toMatchObject({ type: 'pulled', registers: [{ name: 'b' }], next: { commit: 1, skip: 0 } });
});
