import { expect, test } from 'vitest';
import { JOURNAL_START, type Pull, type Pulled } from '../../../src/common/formats/journal.ts';
import type { Received } from '../../../src/common/ports.ts';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { GoneError, peerSource } from '../../../src/node/follow/source.ts';
import { contextOf } from '../../support/member/context.ts';
import { processOf } from '../../support/member/process.ts';

const { phaseTimeoutMs } = DEFAULT_SETTINGS;
const PAGE: Pulled = { type: 'pulled', sender: processOf('n2'), next: JOURNAL_START, registers: [] };

/** A pull from n2 that has just begun. */
function pulling() {
  const { context, clock, asked } = contextOf();
  const source = peerSource(context, { member: 'n2' }, ({ session }) => session === PAGE.sender.session);
  const result = source({ type: 'pull', after: JOURNAL_START, withProposals: true }).catch((cause: unknown) => cause);
  const listening = () => asked.map(({ isStopped }) => !isStopped);
  return { clock, asked, result, listening };
}

test('only a page of the wanted process answers a pull', async () => {
  const { clock, asked, result, listening } = pulling();
  asked[0]?.answer({ ...PAGE, sender: processOf('n2', { session: 'of-a-copy' }) });
  asked[0]?.answer({ type: 'replies', sender: PAGE.sender, replies: [] });
  asked[0]?.answer(PAGE);
  expect(await result).toBe(PAGE);
  expect([listening(), clock.timers]).toEqual([[false], 0]);
});

test('a pull is repeated for a smaller page, and a late answer to the first attempt counts', async () => {
  const { clock, asked, result } = pulling();
  await clock.pass(phaseTimeoutMs);
  const [first = 0, second] = asked.map(({ message }) => (message as Received as Pull).bytes);
  expect(second).toBe(first / 4);
  asked[0]?.answer(PAGE);
  expect(await result).toBe(PAGE);
});

test('a peer is gone after three attempts, whose answers are still measured', async () => {
  const { clock, asked, result, listening } = pulling();
  await clock.pass(3 * phaseTimeoutMs);
  expect(await result).toEqual(new GoneError('n2'));
  expect(listening()).toEqual([true, true, true]);
  asked[0]?.answer(PAGE);
  expect(listening()).toEqual([false, false, false]);
});

test('a peer is gone at once if nobody listens for it', async () => {
  const { asked, result, listening } = pulling();
  asked[0]?.nobody();
  expect([await result, listening()]).toEqual([new GoneError('n2'), [false]]);
});
