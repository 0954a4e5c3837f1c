import { expect, test, vi } from 'vitest';
import { JOURNAL_START } from '../../../../src/common/formats/journal.ts';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { type Donor, Donors } from '../../../../src/node/cluster/change/donors.ts';
import { GoneError } from '../../../../src/node/follow/source.ts';
import { contextOf } from '../../../support/member/context.ts';

const { peerSilentMs } = DEFAULT_SETTINGS;

function donorOf(member: string, number = 2): Donor {
  return { member, storeId: member, commit: 1, epoch: { number, replicas: [] } };
}

/** Asks the donor n2 for a page that never comes. */
function pullInVain() {
  const { context, clock } = contextOf({});
  const donors = new Donors(context, () => ({ slowness: 0 }));
  donors.hear(donorOf('n2'));
  const onGivenUp = vi.fn();
  const source = donors.whileFast(donorOf('n2'), () => new Promise(() => undefined));
  source({ type: 'pull', after: JOURNAL_START, withProposals: true }).catch(onGivenUp);
  return { donors, clock, onGivenUp };
}

test('a silent donor is given up once there is another', async () => {
  const { donors, clock, onGivenUp } = pullInVain();
  await clock.pass(peerSilentMs);
  donors.hear(donorOf('n3'));
  await clock.pass(peerSilentMs - 1);
  expect(onGivenUp).not.toHaveBeenCalled();
  await clock.pass(1);
  expect(onGivenUp).toHaveBeenCalledWith(expect.any(GoneError));
});

test('a slow donor is kept if the others have failed before, or are in an earlier epoch', async () => {
  const { donors, clock, onGivenUp } = pullInVain();
  donors.drop(donorOf('n3'));
  await clock.pass(1_000);
  donors.hear(donorOf('n3'));
  donors.hear(donorOf('n4', 1));
  await clock.pass(10 * peerSilentMs);
  expect(onGivenUp).not.toHaveBeenCalled();
});
