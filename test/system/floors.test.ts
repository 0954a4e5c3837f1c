import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { settleRead } from '../support/raw.ts';

let cluster: Cluster;

beforeAll(async () => {
  vi.stubEnv('STELE_SETTING', 'homeAwayMs=1000');
  cluster = await startCluster();
  await cluster.ready();
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await cluster?.stop();
});

/** Returns those of some members that write in one round trip, each with its epoch and the member of its floor. */
async function quickAmong(...ids: readonly string[]): Promise<string[]> {
  const quick = (await cluster.ready(ids)).filter(({ oneRoundTrip }) => oneRoundTrip);
  return quick.map(({ member, epoch, floor }) => `${member} in epoch ${epoch}, floor of ${floor?.split('/')[1]}`);
}

test('an acting leader regains one round trip, also after a restart, and the home does on its return', async () => {
  const registers = createRegisters(cluster.connection, { timeoutMs: 30_000 });
  let written = 0;
  let isOver = false;
  const writing = (async () => {
    for (; !isOver; written += 1) {
      expect(await registers.write(`new.${written}`, written)).toMatchObject({ outcome: 'won' });
    }
  })();
  writing.catch(() => undefined);
  const logOf = (id: string) => () => cluster.process(id).log();

  await cluster.kill('n1');
  await expect.poll(() => quickAmong('n2', 'n3')).toEqual(['n2 in epoch 0, floor of n2']);
  await expect.poll(logOf('n2')).toMatch(/writes in one round trip, at its floor \d+\/n2\/1/);

  // The new process has never heard n1, and knows from its store that n1 understands floors.
  await cluster.kill('n2');
  cluster.start('n2');
  await expect.poll(logOf('n2')).toMatch(/writes in one round trip, at its floor \d+\/n2\/2/);

  cluster.start('n1');
  await expect.poll(() => quickAmong('n1', 'n2', 'n3')).toEqual(['n1 in epoch 0, floor of n1']);
  await expect.poll(logOf('n1')).toMatch(/writes in one round trip, at its floor \d+\/n1\/2/);
  isOver = true;
  await writing;
  for (let at = 0; at < written; at += Math.ceil(written / 100)) {
    expect(await settleRead(cluster.connection, `new.${at}`)).toMatchObject({ outcome: 'decided', value: `${at}` });
  }
});
