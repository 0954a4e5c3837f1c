import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { createNode, initStore } from '../../../src/node/index.ts';
import { listAndWatch } from '../../../src/recipes/list-and-watch/list-and-watch.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { longTest } from '../../support/long.ts';
import { PATIENT } from '../../support/patient.ts';
import { SecuredNats } from '../../support/secured-nats.ts';

longTest('the loop works with the shipped roles, also those that may not read the stream', async () => {
  const nats = await SecuredNats.start();
  onTestFinished(() => nats.stop());
  const dataDir = join(await temporaryDirectory(), 'n1');
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const member = await createNode({ nats: await nats.connect('n1'), dataDir });
  onTestFinished(() => member.drain());
  const writer = createRegisters(await nats.connect('writer'), PATIENT);
  for (const role of ['writer', 'reader', 'consumer']) {
    await writer.write(`orders.${role}.old`, 1);
    const seen: unknown[] = [];
    for await (const item of listAndWatch(createRegisters(await nats.connect(role), PATIENT), `orders.${role}.*`)) {
      if (seen.push(item.type === 'decided' ? item.value : item.type) === 3) break;
      if (item.type === 'caught-up') await writer.write(`orders.${role}.new`, 2);
    }
    expect(seen).toEqual([1, 'caught-up', 2]);
  }
});
