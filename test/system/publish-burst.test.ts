import { expect, test } from 'vitest';
import { createRegisters } from '../../src/client/index.ts';
import { startCluster } from '../support/cluster.ts';
import { settleWrite } from '../support/raw.ts';

const NAMES = 50_000;

test('a burst of 100,000 plain publishes is written whole, and the first for each name wins', async () => {
  const cluster = await startCluster();
  try {
    const { connection } = cluster;
    // On a busy machine, another member would lead in place of the home, and take a part of the burst in its own order.
    for (const id of ['n2', 'n3']) {
      await cluster.kill(id);
      cluster.start(id, undefined, ['--setting', 'chargeSilentMs=60000']);
    }
    await cluster.ready();
    await settleWrite(connection, 'ready', 'v', 'op');
    const lag = 100;
    for (let at = 0; at < NAMES + lag; at += 1) {
      if (at < NAMES) connection.publish('register.write', JSON.stringify({ register: `burst.${at}`, value: 'first' }));
      if (at >= lag) connection.publish(`register.write.burst.${at - lag}`, '"second"');
    }
    const registers = createRegisters(connection, { timeoutMs: 60_000 });
    expect(await registers.write('meanwhile', 'v')).toMatchObject({ outcome: 'won' });
    await registers.waitFor(`burst.${NAMES - 1}`, { timeoutMs: 120_000 });
    const countFirst = async () => {
      let count = 0;
      for await (const { value } of registers.list('burst.>', { values: true })) if (value === 'first') count += 1;
      return count;
    };
    await expect.poll(countFirst).toBe(NAMES);
  } finally {
    await cluster.stop();
  }
});
