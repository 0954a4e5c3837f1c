import { describe, expect, test } from 'vitest';
import type { Store } from '../../src/ports.ts';
import { NO_EPOCH } from '../../src/protocol/epochs.ts';
import { openStore } from '../../src/store/open.ts';
import { MemoryStore } from '../../src/testing/memory-store.ts';
import { Dice } from '../simulation/dice.ts';
import { emptyDisk } from '../simulation/disk.ts';
import type { Life } from '../simulation/life.ts';
import { NO_FAULTS } from '../simulation/options.ts';
import { SimulatedStore } from '../simulation/store.ts';
import { Timeline } from '../simulation/timeline.ts';
import type { World } from '../simulation/world.ts';
import { accepted, change, freshStore, plain } from './world.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const N2 = { storeId: 'of-n2', incarnation: 1, session: 's', enrolled: true, commits: 4 };

/** A store, and what lets the time pass that it needs. */
interface Kind {
  readonly store: Store;
  readonly settle: <T>(call: Promise<T>) => Promise<T>;
}

async function sqlite(): Promise<Kind> {
  return { store: await openStore({ dataDir: await freshStore() }), settle: (call) => call };
}

async function memory(): Promise<Kind> {
  return { store: new MemoryStore('n1', MEMBERS), settle: (call) => call };
}

/** The store of a simulated life that no fault strikes and nobody judges. */
async function simulated(): Promise<Kind> {
  const timeline = new Timeline();
  const nothing = () => undefined;
  const votes = { onCommit: nothing, onSaved: nothing, onNoted: nothing, onEntered: nothing };
  const plan = (delayMs: number, run: () => void) => timeline.plan(delayMs, run);
  const life = { isAlive: true, isTurnOn: () => true, plan, votes } as unknown as Life;
  const conduct = { onLoad: () => nothing, onSaved: nothing, onPeerSaved: nothing };
  const world = {
    ...{ timeline, conduct, faults: NO_FAULTS, tampering: {}, options: { jitterMs: 0, wayMs: [0, 0] } },
    ...{ trace: { note: nothing }, count: nothing, onPeerSaved: nothing },
  } as unknown as World;
  const disk = emptyDisk({ cluster: 'stele', member: 'n1', members: MEMBERS }, 'of-n1');
  disk.incarnation = 1;
  const store = new SimulatedStore(world, life, disk, new Dice(7));
  const settle = async <T>(call: Promise<T>): Promise<T> => {
    await timeline.pass(timeline.nowMs + 10_000);
    return await call;
  };
  return { store, settle };
}

describe.each([
  ['SQLite', sqlite],
  ['memory', memory],
  ['simulation', simulated],
])('a store in %s', (_, open) => {
  test('says who its member is', async () => {
    const { store, settle } = await open();
    expect(store.identity).toMatchObject({ member: 'n1', members: MEMBERS, incarnation: 1 });
    expect(store.identity.storeId).not.toBe('');
    expect([store.commits, store.registers, store.enrolled]).toEqual([0, 0, false]);
    await settle(store.close());
  });

  test('gives back what it saved, counts it, and knows nothing of other registers', async () => {
    const { store, settle } = await open();
    expect((await settle(store.load(['a', 'b']))).size).toBe(0);
    await settle(store.save([change('a', accepted('1')), change('b', { ...accepted('2'), decided: true })]));
    expect(plain(await settle(store.load(['a', 'b', 'never'])))).toEqual(
      plain([
        ['a', accepted('1')],
        ['b', { ...accepted('2'), decided: true }],
      ]),
    );
    expect([store.commits, store.registers]).toEqual([1, 2]);
    await settle(store.close());
  });

  test('gives the later state of a register that was saved again', async () => {
    const { store, settle } = await open();
    await settle(store.save([change('a', accepted('1'))]));
    await settle(store.save([change('a', accepted('2', 'op-2', 2), accepted('1'))]));
    expect(plain(await settle(store.load(['a'])))).toEqual(plain([['a', accepted('2', 'op-2', 2)]]));
    expect([store.commits, store.registers]).toEqual([2, 1]);
    await settle(store.close());
  });

  test('lists the registers of its journal page by page, each after the commit that a caller has', async () => {
    const { store, settle } = await open();
    expect(await settle(store.savedAfter(0))).toEqual({ upTo: 0, names: [] });
    const first = Array.from({ length: 200 }, (__, at) => `first.${at}`);
    await settle(store.save(first.map((name) => change(name, accepted('1')))));
    const between = store.commits;
    await settle(store.save([change('second', accepted('2'))]));
    await settle(store.save([change('second', accepted('2', 'op-2', 2), accepted('2'))]));
    const listed: string[] = [];
    for (let upTo = 0, last = -1; last < upTo; ) {
      last = upTo;
      const page = await settle(store.savedAfter(upTo));
      listed.push(...page.names);
      upTo = page.upTo;
      if (upTo === store.commits) expect(await settle(store.savedAfter(upTo))).toEqual({ upTo, names: [] });
    }
    expect(listed).toEqual([...first, 'second', 'second']);
    expect((await settle(store.savedAfter(between))).names[0]).toBe('second');
    await settle(store.close());
  });

  test('lists its names in order and each once, also one whose vote was dropped, and none of epochs', async () => {
    const { store, settle } = await open();
    const decided = { ...accepted('1'), decided: true };
    await settle(store.save(['b.2', 'a.1', '_epoch.1', 'b.10', 'b.1.x'].map((name) => change(name, accepted('1')))));
    const dropped = { ...accepted('1'), accepted: null };
    await settle(store.save([change('b.2', decided, accepted('1')), change('b.10', dropped, accepted('1'))]));
    store.markDecided(['a.1']);
    const list = async (pattern: string, after = ''): Promise<string[]> => {
      const { names, next } = await settle(store.namesAfter({ pattern, after, count: 2 }));
      expect(names.length).toBeLessThanOrEqual(2);
      const found = names.map(({ name, isDecided }) => (isDecided ? `${name} decided` : name));
      return next === undefined ? found : [...found, ...(await list(pattern, next))];
    };
    expect(await list('>')).toEqual(['a.1 decided', 'b.1.x', 'b.10', 'b.2 decided']);
    expect(await list('b.*', 'b.10')).toEqual(['b.2 decided']);
    expect(await list('c.>')).toEqual([]);
    await settle(store.close());
  });

  test('is sealed, and enters a later epoch with the members and stores that it names', async () => {
    const { store, settle } = await open();
    await settle(store.savePeer('n2', N2));
    await settle(store.savePeer('n3', { ...N2, storeId: 'of-n3' }));
    expect([store.identity.epoch, store.isSealed]).toEqual([0, false]);
    await settle(store.seal());
    expect(store.isSealed).toBe(true);
    const replicas = [
      { member: 'n2', storeId: 'of-n2' },
      { member: 'n1', storeId: store.identity.storeId },
      { member: 'n3', storeId: 'new-of-n3' },
    ];
    await settle(store.enter({ number: 3, replicas }));
    expect(store.identity).toMatchObject({ epoch: 3, members: ['n2', 'n1', 'n3'], incarnation: 2 });
    expect([store.isSealed, store.enrolled]).toEqual([false, true]);
    expect(store.peers.get('n2')).toEqual(N2);
    expect(store.peers.get('n3')).toMatchObject({ storeId: 'new-of-n3', incarnation: 0, enrolled: true });
    await settle(store.close());
  });

  test('meets other members without a vote, and stays sealed', async () => {
    const { store, settle } = await open();
    await settle(store.enter({ number: NO_EPOCH, replicas: [{ member: 'n9', storeId: 'of-n9' }] }));
    expect([store.identity.epoch, store.identity.members, store.isSealed]).toEqual([NO_EPOCH, ['n9'], true]);
    expect(store.peers.get('n9')).toMatchObject({ storeId: 'of-n9', enrolled: true });
    await settle(store.close());
  });

  test('finds nothing at once but what it never saved', async () => {
    const { store, settle } = await open();
    await settle(store.save([change('a', accepted('1'))]));
    expect(store.find(['a', 'never'])).toBeUndefined();
    // It may as well not know at once.
    expect(store.find(['never'])?.size ?? 0).toBe(0);
    await settle(store.close());
  });

  test('recalls decisions alone, and the right ones', async () => {
    const { store, settle } = await open();
    await settle(store.save([change('a', accepted('1')), change('b', { ...accepted('2'), decided: true })]));
    for (let tries = 0; tries < 20; tries += 1) {
      expect(store.recall('a')).toBeUndefined();
      const recalled = store.recall('b');
      if (recalled !== undefined) expect(Buffer.from(recalled.proposal.value).toString()).toBe('2');
    }
    await settle(store.close());
  });

  test('tells a register that was marked as decided, or has forgotten the mark, and no other', async () => {
    const { store, settle } = await open();
    const names = Array.from({ length: 20 }, (__, at) => `r.${at}`);
    await settle(store.save([...names, 'other'].map((name) => change(name, accepted(name)))));
    for (const name of names) store.markDecided([name]);
    store.markDecided([]);
    const states = await settle(store.load([...names, 'other']));
    expect(states.get('other')?.decided).toBe(false);
    expect([...states.values()].some(({ decided }) => decided)).toBe(true);
    for (const [name, { accepted: held }] of states)
      expect(Buffer.from(held?.proposal.value ?? []).toString()).toBe(name);
    await settle(store.close());
  });

  test('takes notes of how far it followed its peers', async () => {
    const { store, settle } = await open();
    expect(store.followed.size).toBe(0);
    store.noteFollowed('n2', { storeId: 'of-n2', commit: 5 });
    await settle(store.close());
  });

  test('is enrolled once that is on the disk, and takes peers', async () => {
    const { store, settle } = await open();
    await settle(store.enrol());
    expect(store.enrolled).toBe(true);
    await settle(store.savePeer('n2', N2));
    store.notePeerCommits('n2', 9);
    await settle(store.flushPeers());
    await settle(store.close());
  });
});
