import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { headers, type Msg, type NatsConnection } from 'nats';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { Writers } from '../../scripts/rolling-restart/writers.ts';
import { DEFAULT_SETTINGS } from '../../src/common/settings.ts';
import { createRegisters } from '../../src/index.ts';
import { currentTerm } from '../../src/recipes/index.ts';
import { initStore } from '../../src/store/init.ts';
import { run } from '../cli/support.ts';
import { campaign } from '../recipes/lead/candidacy.ts';
import { CAN_FIND_DIALER } from '../support/dialer.ts';
import { Gateways, REGIONS, type Region, SHIPPED_LAYOUT } from '../support/gateways.ts';
import { temporaryDirectory } from '../support/host.ts';
import { inEachRegion } from '../support/plain-regions.ts';
import { settleRead, settleWrite } from '../support/raw.ts';
import { MEMBER_IN, type Part, RegionalMembers, untilParts } from '../support/regional-members.ts';
import { SecuredNats } from '../support/secured-nats.ts';
import { undo, undoAfterFile } from '../support/undo.ts';

const DELAY_MS = 10;
const PATIENT = { timeoutMs: 60_000 };
const HOME_IN_EAST = { n1: 'in charge', n2: 'regional', n3: 'regional' } as const;

let gateways: Gateways;
let nats: SecuredNats;
let members: RegionalMembers;
let writers: Record<Region, NatsConnection>;
/** In the north, which no test cuts off. */
let operator: NatsConnection;
let names = 0;

const serverIn = (region: Region) => SHIPPED_LAYOUT.indexOf(region);
const until = (parts: Readonly<Record<string, Part>>) => untilParts(operator, parts, '_INBOX.operator');

/** Returns the URL of a region's server, and the flags with which a user connects to it. */
function accessOf(user: string, region: Region): [url: string, ...flags: string[]] {
  const tls = ['--tls-ca', nats.path('servers.pem'), '--tls-cert', nats.path(`${user}.pem`)];
  return [`tls://localhost:${nats.servers[serverIn(region)]?.port}`, ...tls, '--tls-key', nats.path(`${user}.key`)];
}

/** Runs a command of the operator in the north. */
function stele(...args: string[]) {
  return run([...args, '--nats', ...accessOf('operator', 'north'), '--inbox-prefix', '_INBOX.operator']);
}

function newName(scope: string): string {
  names += 1;
  return `orders.${scope}.${names}`;
}

/** Writes a new register from a region, until that is settled. */
async function expectWon(region: Region, name = newName(region)): Promise<void> {
  expect(await settleWrite(writers[region], name, JSON.stringify(region), name)).toMatchObject({ outcome: 'won' });
}

/** Makes one request to write, with a trace of its own. */
async function writeOnce(region: Region, name: string, opId = region as string) {
  const traceparent = `00-${String(names).padStart(32, 'a')}-${'b'.repeat(16)}-01`;
  const sent = headers();
  sent.set('traceparent', traceparent);
  sent.set('Register-Op-Id', opId);
  const reply = await writers[region].request(`register.write.${name}`, `"${opId}"`, {
    headers: sent,
    timeout: 30_000,
  });
  const [outcome, ballot] = ['Register-Outcome', 'Register-Ballot'].map((header) => reply.headers?.get(header));
  return { name, outcome, code: reply.headers?.get('Nats-Service-Error-Code'), ballot, traceparent };
}

/** Waits until each region's member answers its region's writes, and a home opens them. A busy machine may need tries. */
async function expectRegionalWrites(home: string): Promise<void> {
  for (const region of REGIONS) {
    const attempt = async () => {
      let ballot: string | undefined;
      const answering = await members.answering(async () => ({ ballot } = await writeOnce(region, newName(region))));
      return { answering, ballot };
    };
    await expect.poll(attempt).toEqual({ answering: [region], ballot: expect.stringMatching(`^0/${home}/`) });
  }
}

/** Reads the first decisions of a pattern from the stream, in a region. Returns their names, sorted. */
async function streamed(region: Region, pattern: string, count: number): Promise<string[]> {
  const consumer = createRegisters(await nats.connect('consumer', serverIn(region)), PATIENT);
  const found = new Set<string>();
  for await (const { name } of consumer.decisions({ pattern })) if (found.add(name).size === count) break;
  return [...found].sort();
}

/** Has all regions write during some steps, and expects every write to win and to stay. */
async function whileWriting(steps: () => Promise<void>): Promise<void> {
  const loads = REGIONS.map((region) => new Writers(createRegisters(writers[region], PATIENT), newName('load'), 2, 20));
  undo.add(() => Promise.all(loads.map((load) => load.stop())));
  await steps();
  for (const load of loads) await expect.poll(() => load.report().won).toBeGreaterThan(0);
  expect((await Promise.all(loads.map((load) => load.stop()))).flat()).toEqual([]);
}

describe.skipIf(!CAN_FIND_DIALER)('three regions on the files of deploy/nats/regions (needs Linux)', () => {
  beforeAll(async () => {
    gateways = await Gateways.open(SHIPPED_LAYOUT, DELAY_MS, undoAfterFile);
    nats = await SecuredNats.startRegions(gateways);
    undoAfterFile.add(() => nats.stop());
    const directory = await temporaryDirectory();
    const ofMember = (region: Region) => accessOf(MEMBER_IN[region], region);
    members = new RegionalMembers({ directory, accessOf: ofMember, owner: undoAfterFile });
    writers = await inEachRegion(async (region) => {
      const member = MEMBER_IN[region];
      await initStore({ dataDir: join(directory, member), member, members: Object.values(MEMBER_IN) });
      await members.start(region);
      return await nats.connect('writer', serverIn(region));
    });
    operator = await nats.connect('operator', serverIn('north'));
    await until(HOME_IN_EAST);
    // JetStream refuses while it elects a leader.
    const create = async () => expect(await stele('stream', 'create')).toMatchObject({ code: 0 });
    await vi.waitFor(create, { timeout: 60_000, interval: 1_000 });
  });

  test("each region's member answers its region's writes, which are decided in round 0", async () => {
    await expectRegionalWrites('n1');
  });

  test('a retry and a write that loses are answered in their region', async () => {
    for (const region of REGIONS) {
      const attempt = async () => {
        const name = newName('twice');
        const outcomes: unknown[] = [];
        const answering = await members.answering(async () => {
          for (const opId of ['first', 'first', 'second']) outcomes.push((await writeOnce(region, name, opId)).outcome);
        });
        return { answering, outcomes };
      };
      await expect.poll(attempt).toEqual({ answering: [region], outcomes: ['won', 'won', 'lost'] });
    }
  });

  test('each decision is published once, with the trace of its write, and a reader in the west gets it', async () => {
    const heard: Msg[] = [];
    const watcher = await nats.connect('watcher', serverIn('east'));
    watcher.subscribe('register.decided.orders.>', { callback: (_, message) => void heard.push(message) });
    await watcher.flush();
    // On a busy machine a member may fall back, or publish again what the stream is slow to acknowledge.
    const attempt = async () => {
      const scope = newName('traced');
      const written = [];
      for (const region of REGIONS) written.push(await writeOnce(region, newName(scope.slice('orders.'.length))));
      const stored = await streamed('west', `${scope}.>`, written.length);
      await expectRegionalWrites('n1');
      await watcher.flush();
      const published = heard
        .filter(({ subject }) => subject.startsWith(`register.decided.${scope}.`))
        .map(({ subject, headers }) => [subject.slice('register.decided.'.length), headers?.get('traceparent')]);
      expect(stored).toEqual(written.map(({ name }) => name).toSorted());
      expect(published).toEqual(written.map(({ name, traceparent }) => [name, traceparent]));
      return true;
    };
    await expect.poll(attempt).toBe(true);
  });

  test('stele status shows the regions, the round trips, and who takes which writes', async () => {
    const table = [
      'member +region +to n1 +to n2 +to n3 +writes',
      'n1 +east +- +\\d+ ms +\\d+ ms +is in charge',
      "n2 +west +\\d+ ms +- +\\d+ ms +takes its region's",
      "n3 +north +\\d+ ms +\\d+ ms +- +takes its region's",
    ];
    await expect.poll(async () => (await stele('status')).stdout).toMatch(new RegExp(table.join('\n')));
  });

  test('a name that is retired in the north is refused in every region, and leaves the stream', async () => {
    await expectWon('west', 'orders.old.1');
    expect(await stele('retire', 'orders.old', '--yes', '--timeout', '60000')).toMatchObject({ code: 0 });
    for (const region of REGIONS) {
      await expect.poll(() => writeOnce(region, newName('old'))).toMatchObject({ outcome: 'refused', code: '410' });
    }
    const retired = async () => JSON.parse((await stele('retired', 'orders.old', '--json')).stdout);
    const stores = REGIONS.map(() => ({ state: 'erased' }));
    // As with any stream that has replicas.
    const stream = { state: 'removed', remains: [{ where: 'raft logs' }] };
    await expect.poll(retired, { interval: 1_000 }).toMatchObject({ stores, stream });
  });

  test.each(['west', 'east'] as const)('a drain of the member in the %s loses no write', async (region) => {
    await whileWriting(async () => {
      expect(await members.end(region, 'SIGTERM')).toBe(0);
      await expectWon(region);
      await members.start(region);
      await until(HOME_IN_EAST);
    });
  });

  test.each(['n2', 'n1'])(
    '%s becomes the home without the loss of a write, and opens for all regions',
    async (home) => {
      await whileWriting(async () => {
        const change = () => stele('members', 'home', home, '--timeout', '60000');
        await expect.poll(change, { interval: 1_000 }).toMatchObject({ code: 0 });
        await until({ n1: 'regional', n2: 'regional', n3: 'regional', [home]: 'in charge' });
      });
      await expectRegionalWrites(home);
    },
  );

  test('a leader in the west answers the pings of the north, and hands over to it', async () => {
    const [west, north] = [createRegisters(writers.west, PATIENT), createRegisters(writers.north, PATIENT)];
    const first = campaign(west, 'orders.office', 60_000);
    await expect.poll(first.epochs).toEqual([1]);
    await expect.poll(() => north.ping('orders.office.epoch-1')).toBe('answered');
    const second = campaign(north, 'orders.office', 60_000);
    for (let pings = 0; pings < 20; pings += 1)
      expect(await north.ping('orders.office.epoch-1', PATIENT)).toBe('answered');
    expect((await currentTerm(north, 'orders.office'))?.epoch).toBe(1);
    await first.stop();
    await expect.poll(second.epochs).toEqual([2]);
    await expect.poll(() => north.ping('orders.office.epoch-1')).toBe('nobody');
  });

  test("with the link between the home's region and another one cut, every region writes", async () => {
    for (const wire of gateways.between('east', 'west')) wire.cut();
    undo.add(() => gateways.heal());
    const waited = createRegisters(writers.west, PATIENT).waitFor('orders.cut.east');
    await inEachRegion((region) => expectWon(region, `orders.cut.${region}`));
    // Without a way to the home, only both phases can have decided it.
    expect((await writeOnce('west', 'orders.cut.west', 'other')).ballot).toMatch(/^[1-9]/);
    expect(await waited).toMatchObject({ value: 'east' });
    gateways.heal();
    expect(await streamed('north', 'orders.cut.>', 3)).toEqual(REGIONS.map((region) => `orders.cut.${region}`).sort());
  });

  test.each([
    { cut: 'without its link to the home', to: 'east' },
    { cut: 'once both its links are back', to: undefined },
  ] as const)('a watcher in the west learns of a lone write in the east, $cut', async ({ to }) => {
    await until(HOME_IN_EAST);
    const watch = createRegisters(await nats.connect('watcher', serverIn('west'))).watch('orders.watched.>', {});
    undo.add(() => watch.stop());
    const items: string[] = [];
    void (async () => {
      for await (const item of watch) items.push(item.type === 'gap' ? 'gap' : item.name);
    })();
    const isHeard = async () => {
      await expectWon('east', newName('watched'));
      return items.some((item) => item !== 'gap');
    };
    await expect.poll(isHeard).toBe(true);
    items.length = 0;
    for (const wire of gateways.between('west', to)) wire.cut();
    undo.add(() => gateways.heal());
    const name = `orders.watched.2.${to ?? 'all'}`;
    await expectWon('east', name);
    if (to === undefined) {
      // By then the member in the west has given up on the others.
      await sleep(2 * DEFAULT_SETTINGS.peerSilentMs);
      gateways.heal();
    }
    await expect.poll(() => items.includes(name) || items.includes('gap')).toBe(true);
  });

  test('with the region of the home and the stream lost, the two others write', async () => {
    await members.end('east', 'SIGKILL');
    for (const server of gateways.serversIn('east')) await nats.servers[server]?.kill();
    await Promise.all([expectWon('west'), expectWon('north')]);
    await until({ n2: 'in charge', n3: 'regional' });
    await Promise.all([expectWon('west'), expectWon('north')]);
    expect(await settleRead(writers.west, 'orders.cut.east')).toMatchObject({ value: '"east"' });
  });

  test('the shipped roles have denied nothing that anybody needs', async () => {
    const logs = await nats.logs();
    expect(logs).toContain('Outbound gateway connection');
    const denials = logs.split('\n').filter((line) => /violation/i.test(line));
    expect(denials).toEqual([]);
  });
});
