import { expect, test } from 'vitest';
import { memberSource } from '../../../src/cli/admin/journal/pull.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { JOURNAL_START } from '../../../src/common/formats/journal.ts';
import { Embedding } from '../../support/embedding.ts';
import { settleWrite } from '../../support/raw.ts';
import { undo } from '../../support/undo.ts';
import { openWire } from '../../support/wire.ts';

const TIMEOUT_MS = 500;

test('a tool gets a page of a journal although every answer takes longer than its first timeout', async () => {
  const embedding = await Embedding.begin();
  undo.add(() => embedding.end());
  await embedding.node(await embedding.connect());
  const wire = await openWire(embedding.server.port);
  const nats = await embedding.connect({ servers: wire.url });
  await settleWrite(nats, 'a', 'v', 'op');
  wire.set({}, { delayMs: TIMEOUT_MS + 50 });
  const source = memberSource(nats, subjectsOf('register'), { member: 'n1', epoch: 0 }, TIMEOUT_MS);
  const { registers } = await source({ type: 'pull', after: JOURNAL_START, withProposals: true });
  expect(registers.map(({ name }) => name)).toContain('a');
});
