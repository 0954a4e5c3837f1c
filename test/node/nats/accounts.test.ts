import { expect, onTestFinished, test } from 'vitest';
import { permissionsOf } from '../../../src/node/nats/denials.ts';
import { Embedding, LASTING, troublesIn } from '../../support/embedding.ts';
import { settleWrite } from '../../support/raw.ts';

/** A member in one account, and a client in another one that imports the service; and both as clients see them. */
async function startAcrossAccounts(publish: readonly string[]) {
  const { subscribe } = permissionsOf('n1');
  const member = { user: 'n1', password: 'p', permissions: { publish, subscribe } };
  const config = `accounts: {
    REGISTERS: { exports: [{ service: "register.>" }], users: [${JSON.stringify(member)}, { user: near, password: p }] }
    APPLICATION: { imports: [{ service: { account: REGISTERS, subject: "register.>" } }], users: [{ user: far, password: p }] }
  }`;
  const embedding = await Embedding.begin({ config });
  onTestFinished(() => embedding.end());
  const connect = (user: string) => embedding.connect({ ...LASTING, user, pass: 'p' });
  const { events } = await embedding.node(await connect('n1'));
  return { events, near: await connect('near'), far: await connect('far') };
}

test('with the documented permissions a member answers clients of another account, which imports the service', async () => {
  const { events, far } = await startAcrossAccounts(permissionsOf('n1').publish);
  expect(await settleWrite(far, 'orders.1', 'alice', 'op-1')).toMatchObject({ outcome: 'won' });
  expect(troublesIn(events)).toEqual([]);
});

test('without the one for them a member serves all others in silence, and says what lacks once it is asked', async () => {
  const { events, near, far } = await startAcrossAccounts(permissionsOf('n1').publish.filter((one) => one !== '_R_.>'));
  expect(await settleWrite(near, 'orders.1', 'alice', 'op-1')).toMatchObject({ outcome: 'won' });
  expect(troublesIn(events)).toEqual([]);
  await far.request('register.read.orders.1', '', { timeout: 500 }).catch(() => undefined);
  await expect.poll(() => troublesIn(events)).toEqual([expect.stringMatching(/Permit its user to publish to _R_\.>/)]);
  expect(await settleWrite(near, 'orders.2', 'alice', 'op-2')).toMatchObject({ outcome: 'won' });
});
