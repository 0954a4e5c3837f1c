import { join } from 'node:path';
import { expect, test } from 'vitest';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { reportOf } from '../../src/cli/status/report.ts';
import { DUPLICATES_WARNING, isTooOldForRegions } from '../../src/common/contract/routing.ts';
import { createNode, initStore, type MemberEvent } from '../../src/node/index.ts';
import { connectTo } from '../support/connect.ts';
import { LASTING, troublesIn } from '../support/embedding.ts';
import { temporaryDirectory } from '../support/host.ts';
import { startLeafRegions } from '../support/leaf-regions.ts';
import { inEachRegion } from '../support/plain-regions.ts';
import { settleRead, settleWrite } from '../support/raw.ts';
import { MEMBER_IN, untilParts } from '../support/regional-members.ts';
import { undo } from '../support/undo.ts';

test('on leaf nodes of two hubs, no refused write takes effect, and no sole writer loses', async () => {
  const { urls, clients } = await startLeafRegions();
  const directory = await temporaryDirectory();
  // This makes each write cross the gateway, where an old hub gives it to the queue group once more.
  clients.east.subscribe('register.>', { callback: () => undefined });
  const events = await inEachRegion(async (region) => {
    const [member, dataDir] = [MEMBER_IN[region], join(directory, region)];
    await initStore({ dataDir, member, members: Object.values(MEMBER_IN) });
    // An acting leader would take writes too, so the members are patient with a home that a busy machine delays.
    const settings = { chargeSilentMs: 3_000, ...(region === 'west' && { pendingOperationsMax: 2 }) };
    const node = await createNode({ nats: await connectTo(urls[region], LASTING), dataDir, settings });
    undo.add(() => node.drain());
    const heard: MemberEvent[] = [];
    node.subscribe((event) => void heard.push(event));
    return heard;
  });
  const isOld = isTooOldForRegions(clients.west.info?.version ?? '');
  const part = isOld ? 'none' : 'regional';
  await untilParts(clients.west, { n1: 'in charge', n2: part, n3: part });
  await settleWrite(clients.west, 'first', 'v', 'op');

  const write = async (name: string) => {
    const { headers } = await clients.west.request(`register.write.${name}`, 'v', { timeout: 30_000 });
    return { name, outcome: headers?.get('Register-Outcome') };
  };
  const written = await Promise.all(Array.from({ length: 40 }, (_, index) => write(`a.${index}`)));
  const refused = written.filter(({ outcome }) => outcome === 'refused');
  for (const { name } of refused) expect(await settleRead(clients.east, name)).toMatchObject({ outcome: 'empty' });
  expect(written.filter(({ outcome }) => outcome === 'lost')).toEqual([]);
  expect(refused.length === 0).toBe(isOld);

  const warnings = async () => reportOf(await gatherStatus(clients.west, 5_000)).warnings ?? [];
  const expected = [DUPLICATES_WARNING, expect.stringMatching(/^Regions need nats-server 2\.10\.28 .* n1, n2, n3 has/)];
  await expect.poll(warnings).toEqual(isOld ? expected : []);
  expect(troublesIn(events.west).filter((what) => what.startsWith('Regions need'))).toHaveLength(isOld ? 1 : 0);
  expect(troublesIn(events.west).includes(DUPLICATES_WARNING)).toBe(isOld);
});
