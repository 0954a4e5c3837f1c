import { expect, test } from 'vitest';
import { StoreFailedError } from '../../src/common/contract/errors.ts';
import { UNTOUCHED } from '../../src/protocol/register.ts';
import { settled } from '../support/member/manual-clock.ts';
import { processOf } from '../support/member/process.ts';
import { world } from './member-world.ts';

test('a member that leaves while it looks for what it missed leaves in order', async () => {
  const { member, serve, store, clock, asked, ends } = world();
  store.registersHeld.set('a', UNTOUCHED);
  let isClosed = false;
  let endLoad: () => void = () => undefined;
  store.load = async () => {
    if (isClosed) throw new StoreFailedError('The store is closed.');
    await new Promise<void>((resolve) => {
      endLoad = resolve;
    });
    return new Map();
  };
  // Like that of SQLite it closes once what was being loaded is there.
  store.close = async () => {
    isClosed = true;
    endLoad();
    await settled();
  };
  const pulls = () => asked.filter(({ message }) => String(message.type) === 'pull');
  await serve();
  const page = { type: 'pulled', sender: processOf('n1'), next: { commit: 1, skip: 0 } } as const;
  const end = { commit: 1, openingsAfter: 1, incarnation: 0, opening: 0, registers: 1 };
  await clock.pass(1);
  pulls()
    .at(-1)
    ?.answer({ ...page, end, registers: [] });
  await settled();
  pulls()
    .at(-1)
    ?.answer({ ...page, registers: [{ name: 'a', accepted: null, decided: true }] });
  await settled();
  await member.drain().catch(() => undefined);
  await settled();
  expect(isClosed).toBe(true);
  expect(ends).toEqual(['drained']);
});
