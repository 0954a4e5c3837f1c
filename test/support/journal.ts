import type { NatsConnection } from 'nats';
import { expect } from 'vitest';
import { memberSource } from '../../src/cli/admin/journal/pull.ts';
import { type Subjects, subjectsOf } from '../../src/common/contract/subjects.ts';
import { JOURNAL_START, type Pulled } from '../../src/common/formats/journal.ts';
import { JournalFollower } from '../../src/node/follow/follower.ts';

/** Pulls the journal of a member, page by page, up to its last commit at the time of the first page. */
export function pullJournal(
  connection: NatsConnection,
  subjects: Subjects,
  member: string,
  after = JOURNAL_START,
  timeoutMs?: number,
): AsyncGenerator<Pulled> {
  const source = memberSource(connection, subjects, { member, epoch: 0 }, timeoutMs);
  return new JournalFollower(source, { after, withProposals: true }).pages();
}

/**
 * Pulls the journal of a member until it has accepted so many registers. A write has won as soon as a majority holds it; every other
 * member holds it soon after.
 */
export async function pullUntil(connection: NatsConnection, member: string, count: number): Promise<Pulled[]> {
  const pages: Pulled[] = [];
  const held = new Set<string>();
  const pull = async () => {
    for await (const page of pullJournal(connection, subjectsOf(), member, pages.at(-1)?.next)) {
      pages.push(page);
      for (const { name, accepted } of page.registers) if (accepted !== null) held.add(name);
    }
    return held.size;
  };
  await expect.poll(pull).toBe(count);
  return pages;
}
