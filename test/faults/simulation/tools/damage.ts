import { sleep } from '../../../../src/common/timing/timers.ts';
import { majority } from '../../../../src/protocol/quorum.ts';
import { copyOf, type Disk, erase } from '../disk.ts';
import { Machine } from './machine.ts';
import { type OperatedCluster, REST_MS } from './operated-cluster.ts';
import { OBSERVER, OPERATOR } from './tools-world.ts';

/** The state in which the tools meet a cluster. */
export interface Condition {
  /** Whether every disk is as its member left it. No tool may raise an alarm then. */
  readonly isSound: boolean;
  /** Whether every tool must come to a result. */
  readonly isReachable?: boolean;
  /** The process that the tools cannot ask. */
  readonly silent?: string;
  /** The register that was changed behind the back of its stores. Only a comparison can notice that. */
  readonly tampered?: string;
  /** Whether another cluster may answer clients unnoticed. No read is reliable then. */
  readonly hasStranger?: boolean;
  /** Runs beside each tool. */
  readonly meanwhile?: () => Promise<unknown>;
}

type Damage = (cluster: OperatedCluster, other: OperatedCluster) => Promise<Condition>;

const DAMAGED: Condition = { isSound: false };

/** The things that happen to a cluster before somebody runs the tools. The first four harm no data. */
export const DAMAGES = {
  busy: async (cluster) => {
    cluster.world.dice.pick(cluster.machines).disk.commitDelayMs = 100;
    const meanwhile = async () => {
      for (let round = 0; round < 4; round += 1) await cluster.write();
      await cluster.retire();
    };
    return { isSound: true, isReachable: true, meanwhile };
  },

  behind: async (cluster) => {
    const { world, members } = cluster;
    const minority = world.dice.shuffle(members).slice(majority(members.length));
    for (const { name } of minority) world.cut(name, namesOf(members));
    await sleep(2 * REST_MS);
    await cluster.write();
    return { isSound: true, isReachable: true };
  },

  changing: async (cluster) => ({
    isSound: true,
    meanwhile: () => Promise.all([cluster.change().then(() => sleep(REST_MS)), cluster.write()]),
  }),

  'out of reach': async ({ world, machines }) => {
    const some = world.dice.shuffle(machines).slice(world.dice.below(machines.length));
    for (const machine of some) {
      if (machine.name !== OBSERVER && world.dice.chance(0.5)) machine.kill();
      else world.cut(machine.name, [OPERATOR]);
    }
    return { isSound: true, silent: world.dice.pick(some).name };
  },

  /** A bare majority decides. One of it returns on a copy that no member can refuse, and the rest of it dies. */
  'one store set back': async (cluster) => {
    const { world, members } = cluster;
    const quorum = world.dice.shuffle(members).slice(0, majority(members.length));
    const victim = world.dice.pick(quorum);
    const copy = copyOf(victim.disk);
    for (const one of members) if (!quorum.includes(one)) world.cut(one.name, namesOf(quorum));
    await sleep(2 * REST_MS);
    const mend = world.cut(OBSERVER, world.dice.chance(0.8) ? namesOf(quorum) : []);
    await cluster.write();
    for (const one of quorum) one.kill();
    await sleep(100);
    mend();
    victim.restartOn(copy);
    return DAMAGED;
  },

  'members set back together': async (cluster) => {
    const { world, members, snapshots, observer } = cluster;
    await cluster.write();
    await sleep(REST_MS);
    for (const one of members) one.kill();
    if (world.dice.chance(0.5)) observer?.kill();
    const disks = world.dice.pick(snapshots).disks.filter(({ member }) => member !== OBSERVER);
    cluster.members = disks.map((disk) => new Machine(world, copyOf(disk)));
    for (const one of cluster.members) one.start();
    await sleep(REST_MS);
    for (let rounds = world.dice.below(7); rounds > 0; rounds -= 1) await cluster.write();
    observer?.start();
    return DAMAGED;
  },

  'store of another cluster': async ({ world, machines }, other) => {
    const { disks } = world.dice.pick(other.snapshots);
    const foreign = world.dice.pick(disks);
    const machine = machines.find(({ name }) => name === foreign.member);
    if (machine === undefined) return { isSound: true, isReachable: true };
    // The only member of a cluster serves by itself. Tools can tell it from a successor only within one epoch.
    const hasStranger = foreign.members.length === 1 && foreign.member !== OBSERVER;
    const isNoticeable = !hasStranger || (foreign.epoch === machine.disk.epoch && machine.disk.members.length > 1);
    if (isNoticeable && world.dice.chance(0.5)) world.cut(machine.name, namesOf(machines));
    machine.restartOn(copyOf(foreign));
    return { isSound: false, hasStranger };
  },

  'decision lost': (cluster) => tamper(cluster, (disk, name) => erase(disk, [name])),

  'decision changed': (cluster) =>
    tamper(cluster, ({ registers }, name) => {
      const state = registers.get(name);
      const proposal = { opId: 'changed', value: new Uint8Array(1) };
      if (state?.accepted) registers.set(name, { ...state, accepted: { ...state.accepted, proposal } });
    }),
} satisfies Record<string, Damage>;

/** Stops a cluster that has caught up, and changes one register on some of its disks. */
async function tamper(cluster: OperatedCluster, change: (disk: Disk, name: string) => void): Promise<Condition> {
  const { world, machines, members, won } = cluster;
  const name = world.dice.pick([...won.keys()]);
  for (const machine of machines) machine.kill();
  for (const { disk } of machines) {
    const state = disk.registers.get(name);
    if (state?.accepted) disk.registers.set(name, { ...state, decided: true });
    disk.marks.delete(name);
    for (const peer of members) if (peer.disk !== disk) noteCaughtUp(disk, peer.disk);
  }
  for (const { disk } of world.dice.shuffle(machines).slice(world.dice.pick([1, 1, 2, 3]))) change(disk, name);
  for (const machine of machines) machine.start();
  return { isSound: false, tampered: name };
}

/** Saves a true position at the end of a peer's journal. The simulated store loses half of those that it is given. */
function noteCaughtUp(disk: Disk, { member, storeId, journal, registers }: Disk): void {
  const undecided = [...registers.keys()].filter((name) => !disk.registers.get(name)?.decided);
  disk.followed.set(member, { storeId, commit: 0, further: { commit: journal.length, undecided } });
}

function namesOf(machines: readonly Machine[]): string[] {
  return machines.map(({ name }) => name);
}
