import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Writers } from '../../../scripts/rolling-restart/writers.ts';
import { createRegisters } from '../../../src/index.ts';
import { initStoreBy } from '../../support/cluster.ts';
import { MAIN } from '../../support/command.ts';
import { CAN_FIND_DIALER } from '../../support/dialer.ts';
import { REGIONS, type Region } from '../../support/gateways.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { inEachRegion, startPlainRegions } from '../../support/plain-regions.ts';
import { MEMBER_IN, RegionalMembers, untilParts } from '../../support/regional-members.ts';
import { undo } from '../../support/undo.ts';
import { LAST_VERSION } from '../releases/last-release.ts';
import { builtRelease } from './releases.ts';

const PARTS = { n1: 'in charge', n2: 'regional', n3: 'regional' } as const;

test.skipIf(!CAN_FIND_DIALER)(
  'regions take their own writes at every step of an upgrade, and of a rollback (needs Linux)',
  { timeout: 300_000 },
  async () => {
    const release = await builtRelease(LAST_VERSION);
    const earlier = join(release, 'dist/cli/main.js');
    const [{ urls, clients }, directory] = [await startPlainRegions(5), await temporaryDirectory()];
    const members = new RegionalMembers({ directory, accessOf: (region) => [urls[region]], owner: undo });
    await inEachRegion(async (region) => {
      await initStoreBy(earlier, join(directory, MEMBER_IN[region]), MEMBER_IN[region], Object.values(MEMBER_IN));
      await members.start(region, earlier);
    });
    const registers = await inEachRegion(async (region) => createRegisters(clients[region], { timeoutMs: 60_000 }));
    let written = 0;

    /** Replaces a member while all regions write, and waits until the parts are settled. */
    const replace = async (region: Region, main: string) => {
      const loads = REGIONS.map((from) => new Writers(registers[from], `load.${from}.${written}`, 1, 20));
      expect(await members.end(region, 'SIGTERM')).toBe(0);
      await members.start(region, main);
      await untilParts(clients.east, PARTS);
      expect((await Promise.all(loads.map((load) => load.stop()))).flat()).toEqual([]);
      for (const from of REGIONS) {
        const answering = () => members.answering(() => registers[from].write(`one.${written++}`, from));
        await expect.poll(answering).toEqual([from]);
      }
    };
    const dropped = () => Promise.all(REGIONS.map((region) => members.count(region, /^stele_nats_dropped_total/)));

    await untilParts(clients.east, PARTS);
    await replace('north', MAIN);
    await replace('east', MAIN);
    expect(await dropped()).toEqual([0, 0, 0]);
    await replace('west', MAIN);
    await replace('east', earlier);
    expect(await dropped()).toEqual([0, 0, 0]);
  },
);
