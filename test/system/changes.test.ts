import { afterAll, beforeAll, expect, test } from 'vitest';
import { changeMembers } from '../../src/cli/admin/change/change.ts';
import type { ChangeKind } from '../../src/cli/admin/change/checks.ts';
import { decodePull } from '../../src/common/formats/journal.ts';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';

const OLD = 3_000;
const TOGETHER = 500;
/** Far longer than any write may take: a client that hears nothing ends here. */
const PATIENCE_MS = 10_000;

/** Configures NATS, which drops what members publish on one subject. */
function denying(subject: string): string {
  const member = `{ user: member, password: member, permissions: { publish: { deny: "${subject}" } } }`;
  return `authorization { users: [{ user: admin, password: admin }, ${member}] }`;
}

let cluster: Cluster;

beforeAll(async () => {
  // n3 cannot compare its journal with that of n4 until the test lets it, however fast the machine is.
  cluster = await startCluster({ config: denying('_register.n4.member.pull.n3'), credentials: 'member:member' });
  await cluster.ready();
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  for (let at = 0; at < OLD; at += TOGETHER) {
    await Promise.all(Array.from({ length: TOGETHER }, (_, next) => registers.write(`old.${at + next}`, next)));
  }
});
afterAll(() => cluster?.stop());

/** Changes the members at once, without the time that a command takes to start. */
async function change(what: ChangeKind, member: string, told: string[] = []): Promise<void> {
  const options = { prefix: 'register', timeoutMs: 60_000, tell: (line: string) => void told.push(line) };
  await changeMembers(cluster.connection, what, member, options);
}

/** Counts the registers that members look up at each other between a seal and the end of the epoch. */
function countLookedUp(): { readonly inStops: number } {
  const counted = { inStops: 0 };
  let isStopped = false;
  cluster.connection.subscribe('_register.@.cluster.*.*', {
    callback: (_, { subject }) => {
      if (subject.includes('.seal.')) isStopped = true;
      if (subject.includes('.charge.')) isStopped = false;
    },
  });
  cluster.connection.subscribe('_register.*.member.pull.*', {
    callback: (_, { data }) => {
      if (isStopped) counted.inStops += decodePull(data).names?.length ?? 0;
    },
  });
  return counted;
}

test('a change right after another one first waits until all have compared their journals, while writes go on', async () => {
  const url = cluster.url.replace('//', '//admin:admin@');
  expect((await run(['init', '--learner', '--id', 'n4', '--data', cluster.dataDir('n4'), '--nats', url])).code).toBe(0);
  cluster.start('n4');
  await change('add', 'n4');
  const heard = async () =>
    (await cluster.ready(['n1', 'n2', 'n3', 'n4'])).map(({ peers }) => peers.filter(({ up }) => up).length);
  await expect.poll(heard).toEqual([3, 3, 3, 3]);
  // The change then needs n3, whichever of the others are quick.
  await cluster.kill('n1');
  const counted = countLookedUp();
  const told: string[] = [];
  const changing = change('home', 'n2', told);
  await expect.poll(() => told[0]).toMatch(/n3.* compares? (its|their) journal/);
  expect((await createRegisters(cluster.connection).write('meanwhile', 1)).outcome).toBe('won');
  expect(told).not.toContain('epoch 1 ends');
  await cluster.reloadNats(denying('nothing'));
  await changing;
  // Without the wait it is all of them, once for each member.
  expect(counted.inStops).toBeLessThan(OLD / 4);
  cluster.start('n1');
  await expect.poll(async () => (await cluster.ready(['n1'])).map(({ epoch }) => epoch)).toEqual([2]);
});

test('a home that is removed leaves no write without an answer', async () => {
  const ends = new Set<string>();
  let isOver = false;
  let count = 0;
  const writeOn = async () => {
    while (!isOver) {
      count += 1;
      const request = cluster.connection.request(`register.write.new.${count}`, 'x', { timeout: PATIENCE_MS });
      ends.add(
        await request.then(
          ({ headers }) => headers?.get('Register-Outcome') ?? '',
          ({ code }) => code,
        ),
      );
    }
  };
  const writing = Promise.all(Array.from({ length: 16 }, writeOn));
  await change('remove', 'n2');
  const before = count;
  await expect.poll(() => count).toBeGreaterThan(before + 100);
  isOver = true;
  await writing;
  expect(ends).not.toContain('TIMEOUT');
});
