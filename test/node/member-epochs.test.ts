import { expect, test } from 'vitest';
import type { MemberEvent } from '../../src/common/events.ts';
import type { Pull } from '../../src/common/formats/journal.ts';
import type { PeerMessage } from '../../src/common/ports.ts';
import { DEFAULT_SETTINGS } from '../../src/common/settings.ts';
import { Member } from '../../src/node/member.ts';
import { Listeners } from '../../src/node/observe/listeners.ts';
import { RULES } from '../../src/protocol/rules.ts';
import { contextOf } from '../support/member/context.ts';
import { settled } from '../support/member/manual-clock.ts';
import { processOf } from '../support/member/process.ts';

const REPLICAS = ['n1', 'n2', 'n3'].map((member) => ({ member, storeId: `disk-of-${member}` }));

/** n1 through its epochs. Its service listens to all of them. */
function world() {
  const { context, store, clock, asked } = contextOf({ self: 'n1' });
  store.enrolled = true;
  for (const { member } of REPLICAS.slice(1)) store.peers.set(member, { ...processOf(member), enrolled: true });
  const listeners = new Listeners();
  const charges: boolean[] = [];
  listeners.subscribe((event: MemberEvent) => void (event.type === 'charge' && charges.push(event.takesWrites)));
  const begin = (before?: Member) => {
    const ports = { transport: context.transport, store, clock, random: () => 0.5 };
    const member = new Member(DEFAULT_SETTINGS, ports, RULES, listeners, before);
    member.start();
    return member;
  };
  const welcome = async () => {
    await clock.pass(DEFAULT_SETTINGS.joinListenMs);
    const { members, epoch } = store.identity;
    const sender = { ...processOf('n2'), epoch };
    const heartbeat = { credentials: sender, members, enrolled: true, remembers: [] };
    const answer: PeerMessage = { type: 'welcome', sender, heartbeat };
    asked.findLast(({ message }) => message.type === 'heartbeat')?.answer(answer);
    await settled();
  };
  /** n2 says that it votes in a later epoch, and gives its journal, in which nothing is. */
  const leave = async (member: Member, number: number, home: string) => {
    const replicas = [...REPLICAS].sort((a, b) => +(b.member === home) - +(a.member === home));
    const sender = { ...processOf('n2'), epoch: number };
    asked
      .findLast(({ message }) => message.type === 'heartbeat')
      ?.answer({
        type: 'moved',
        sender,
        epoch: { number, replicas },
      });
    const end = { commit: 0, openingsAfter: 0, incarnation: 0, opening: 0, registers: 0 };
    while (member.state !== 'failed' && store.identity.epoch < number) {
      await clock.pass(10);
      for (const { message, answer, isStopped } of asked) {
        const pull = message as PeerMessage | Pull;
        if (isStopped || pull.type !== 'pull') continue;
        answer({ type: 'pulled', sender, next: { commit: 0, skip: pull.names?.length ?? 0 }, end, registers: [] });
      }
    }
    expect(await member.done).toBe(true);
  };
  return { begin, welcome, leave, charges, clock };
}

// Otherwise its service would go on taking the clients' writes beside the new home's.
test('a member that took the writes says that it no longer does, also where it passed through an epoch without serving', async () => {
  const { begin, welcome, leave, charges } = world();
  const first = begin();
  await welcome();
  expect(charges).toEqual([true]);
  await leave(first, 1, 'n2');
  const second = begin(first);
  await leave(second, 2, 'n2');
  begin(second);
  await welcome();
  expect(charges).toEqual([true, false]);
});

// Otherwise nobody would subscribe until it has found the home silent again, and published writes would be lost.
test('an acting leader keeps the writes in the next epoch, until the home answers', async () => {
  const { begin, welcome, leave, charges, clock } = world();
  const first = begin();
  await welcome();
  await leave(first, 1, 'n2');
  const second = begin(first);
  await welcome();
  await clock.pass(2 * DEFAULT_SETTINGS.chargeSilentMs);
  expect(charges.splice(0)).toEqual([true, false, true]);
  await leave(second, 2, 'n2');
  begin(second);
  await welcome();
  expect(charges).toEqual([true]);
});
