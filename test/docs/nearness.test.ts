import { expect, test } from 'vitest';
import { startRegisterService } from '../../src/node/nats/service/service.ts';
import { connectTo } from '../support/connect.ts';
import { FakeMember } from '../support/fake-member.ts';
import { freePort, natsServer } from '../support/host.ts';
import { settleRead } from '../support/raw.ts';

/** A fair choice between two members misses one of them once in 2^63 runs. */
const READS = 64;

/** The configurations of a server that listens at an address, and of one that joins it there. */
const LINKS = {
  route: (at: string) => [
    `cluster { name: c, listen: "${at}" }`,
    `cluster { name: c, listen: "127.0.0.1:-1", routes: ["nats://${at}"] }`,
  ],
  'leaf node': (at: string) => [`leafnodes { listen: "${at}" }`, `leafnodes { remotes: [{ url: "nats://${at}" }] }`],
  gateway: (at: string) => [
    `gateway { name: far, listen: "${at}" }`,
    `gateway { name: near, listen: "127.0.0.1:-1", gateways: [{ name: far, url: "nats://${at}" }] }`,
  ],
};

/** Starts a member that answers reads of `side` with this value. */
async function serve(url: string, side: string): Promise<void> {
  const [connection, member] = [await connectTo(url), new FakeMember()];
  member.hold('side', side);
  const options = { settings: { valueBytesMax: 1_000 }, newOpId: () => 'op', version: '1.2.3' };
  (await startRegisterService({ connection, member, ...options })).open();
  await connection.flush();
}

test.each([
  ['route', ['far', 'near']],
  ['leaf node', ['near']],
  ['gateway', ['near']],
] as const)('with a member at each end of a %s, reads go to %j, as OPERATIONS.md says', async (link, expected) => {
  const [listening, joining] = LINKS[link](`127.0.0.1:${await freePort()}`);
  const [far, near] = [await natsServer(listening), await natsServer(joining)];
  const client = await connectTo(near.url);
  await serve(far.url, 'far');
  expect(await settleRead(client, 'side')).toMatchObject({ value: 'far' });
  await serve(near.url, 'near');
  const answers = await Promise.all(Array.from({ length: READS }, () => settleRead(client, 'side')));
  expect(new Set(answers.map(({ value }) => value))).toEqual(new Set(expected));
});
