import { expect, test } from 'vitest';
import type { PeerMessage } from '../../src/common/ports.ts';
import type { Epoch } from '../../src/protocol/epochs.ts';
import { settled } from '../support/member/manual-clock.ts';
import { processOf } from '../support/member/process.ts';
import { world } from './member-world.ts';

const NEXT: Epoch = {
  number: 1,
  replicas: ['n2', 'n3', 'n4', 'n5'].map((member) => ({ member, storeId: `disk-of-${member}` })),
};

/** n1, which is told that the members have changed without it. */
async function removed(peers: { readonly met: string[]; readonly enrolled?: string[] }) {
  const { start, askedOf, ends } = world({ self: 'n1', ...peers });
  await start();
  const hearFrom = async (member: string, storeId = `disk-of-${member}`) => {
    const sender = processOf(member, { epoch: 1, storeId });
    const moved: PeerMessage = { type: 'moved', sender, epoch: NEXT };
    askedOf('heartbeat').at(-1)?.answer(moved);
    await settled();
  };
  return { hearFrom, ends };
}

test('a member hears that it was removed also from one that it never met, if a peer names that one', async () => {
  const { hearFrom, ends } = await removed({ met: ['n3'] });
  await hearFrom('n3');
  expect(ends).toEqual([]);
  await hearFrom('n2');
  expect(ends).toEqual([expect.objectContaining({ code: 'STELE_NOT_ADMITTED' })]);
});

test('and from nobody whom no peer names: another cluster may be on the prefix', async () => {
  const { hearFrom, ends } = await removed({ met: ['n3'] });
  await hearFrom('n2');
  await hearFrom('n3', 'disk-of-a-stranger');
  expect(ends).toEqual([]);
});

test('and from those whom it has met, though the members changed before it heard that they are enrolled', async () => {
  const { hearFrom, ends } = await removed({ met: ['n2', 'n3'], enrolled: [] });
  await hearFrom('n2');
  await hearFrom('n3');
  expect(ends).toEqual([expect.objectContaining({ code: 'STELE_NOT_ADMITTED' })]);
});
