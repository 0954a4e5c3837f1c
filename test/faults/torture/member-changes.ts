import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ChangeKind } from '../../../src/cli/admin/change/checks.ts';
import { lookAt, type Present } from '../../../src/cli/admin/cluster/present.ts';
import { majority } from '../../../src/protocol/quorum.ts';
import type { Dice } from '../simulation/dice.ts';
import type { Fault } from './fault.ts';
import type { Host } from './host.ts';
import { endOf, startCommand } from './operator.ts';
import type { World } from './world.ts';

const MEMBERS_MAX = 5;
/** Fewer do not bear the loss of a disk. */
const MEMBERS_MIN = 3;
/** Once faults stop, a change that was begun ends within this time, and whoever it takes out leaves. */
const ENDS_WITHIN_MS = 60_000;
/** A process that does not start counts as a disturbance, but not for ever. */
const STARTS_WITHIN_MS = 120_000;
export const CHANGE_ENDS = 'once faults stop, a change of members ends';

class OverdueError extends Error {}

/**
 * What an operator does with `stele members` while everything else goes on. Each change is asked for again until it is done, also
 * after a kill -9 of the command, or of the member that carries it out.
 */
export const MEMBER_CHANGES: readonly Fault[] = [
  alone('a lost disk is replaced', 3, replaceLostDisk),
  alone('a member moves to another directory', 1.5, move),
  alone('a member is added', 3, add),
  alone('a member is removed', 6, remove),
  alone('another member becomes the home', 2, moveHome),
];

/** One change at a time: it begins with the members that the one before has left. */
function alone(name: string, weight: number, change: Fault['strike']): Fault {
  const strike = async (world: World, dice: Dice) => {
    if (world.isChanging) return false;
    world.isChanging = true;
    try {
      return await change(world, dice);
    } catch (error) {
      if (!(error instanceof OverdueError)) throw error;
      world.flag(CHANGE_ENDS, error.message);
      return true;
    } finally {
      world.isChanging = false;
    }
  };
  return { name, weight, strike };
}

/** A disk is lost for good, if none is yet: a majority must keep theirs. */
export async function replaceLostDisk(world: World, dice: Dice): Promise<boolean> {
  const lost = lostIn(world);
  const host = lost ?? world.take(1)[0];
  if (host === undefined || host.isTaken !== (host !== lost)) return false;
  if (world.ids.length < MEMBERS_MIN) {
    world.giveBack([host]);
    return false;
  }
  world.say(`${host.id}: its disk is gone for good`);
  await host.kill();
  await dismiss(world, host);
  const { storeId } = await startLearner(world, dice, host.id);
  await untilChanged(world, dice, 'replace', host.id, storeId);
  return true;
}

async function move(world: World, dice: Dice): Promise<boolean> {
  // stele refuses to move one of three members while another is down.
  if (lostIn(world) !== undefined) return await replaceLostDisk(world, dice);
  const host = dice.pick(world.options.hosts);
  const { storeId } = await startLearner(world, dice, host.id);
  host.isLeaving = true;
  await untilChanged(world, dice, 'replace', host.id, storeId);
  await untilLeft(world, host);
  return true;
}

async function add(world: World, dice: Dice): Promise<boolean> {
  const { ids } = world;
  if (ids.length >= MEMBERS_MAX) return false;
  const free = Array.from({ length: MEMBERS_MAX }, (_, at) => `n${at + 1}`).find((one) => !ids.includes(one));
  if (free === undefined) return false;
  const { storeId } = await startLearner(world, dice, free);
  await untilChanged(world, dice, 'add', free, storeId);
  return true;
}

async function remove(world: World, dice: Dice): Promise<boolean> {
  const { hosts } = world.options;
  if (hosts.length <= MEMBERS_MIN) return false;
  const host = lostIn(world) ?? dice.pick(hosts);
  host.isLeaving = true;
  await untilChanged(world, dice, 'remove', host.id);
  await untilLeft(world, host);
  return true;
}

async function moveHome(world: World, dice: Dice): Promise<boolean> {
  const present = await lookAt(world.options.observer, { prefix: 'register' }).catch(() => undefined);
  const home = present?.members[0]?.member;
  const others = world.options.hosts.filter(({ id, isOut }) => id !== home && !isOut);
  if (home === undefined || others.length === 0) return false;
  await untilChanged(world, dice, 'home', dice.pick(others).id);
  return true;
}

function lostIn({ options }: World): Host | undefined {
  return options.hosts.find(({ isOut, hasDamagedDisk }) => isOut || hasDamagedDisk);
}

/** Gives the change up, with all its later steps, once it has had its time. */
function requireTime(world: World, step: string): void {
  if (world.undisturbedForMs <= ENDS_WITHIN_MS && world.calmForMs <= STARTS_WITHIN_MS + ENDS_WITHIN_MS) return;
  const hosts = world.options.hosts.map(
    ({ id, isRunning, running }) => `${id} ${isRunning ? 'runs' : 'has ended'} (${running?.lastWords})`,
  );
  throw new OverdueError([step, ...hosts].join('; '));
}

/** Makes a store without a vote, and starts it. */
async function startLearner(world: World, dice: Dice, id: string): Promise<{ storeId: string }> {
  const { directory, smallDisk, hosts, newHost } = world.options;
  const isRoomy = smallDisk === undefined || hosts.some(({ dataDir }) => dataDir.startsWith(smallDisk));
  for (;;) {
    requireTime(world, `stele init --learner --id ${id}`);
    world.stores += 1;
    const dataDir = join(isRoomy ? directory : smallDisk, `${id}-${world.stores}`);
    const args = ['init', '--learner', '--id', id, '--data', dataDir, '--json'];
    const command = startCommand(world, args);
    if (!(await endOf(world, command, `stele init --learner --id ${id}`, dice))) {
      await rm(dataDir, { recursive: true, force: true });
      continue;
    }
    const host = await newHost(id, dataDir);
    hosts.push(host);
    host.start();
    return JSON.parse(command.said()) as { storeId: string };
  }
}

/** Asks for a change until it is done. */
async function untilChanged(world: World, dice: Dice, change: ChangeKind, id: string, storeId?: string): Promise<void> {
  const name = `stele members ${change} ${id}`;
  const isDone = (present: Present) => isFulfilled(present, change, id, storeId);
  for (;;) {
    const present = await lookAt(world.options.observer, { prefix: 'register' }).catch(() => undefined);
    // A command that was killed may have done all there was to do, and the next one then finds nothing to change.
    if (present !== undefined && isDone(present)) return world.say(`${name}: done, in epoch ${present.epoch}`);
    requireTime(world, `${name}: ${JSON.stringify(present)}`);
    const command = startCommand(world, ['members', change, id, '--timeout', '20000']);
    const striking = strikeCoordinator(world, dice.fork(), command.said, present);
    await endOf(world, command, name, dice);
    await striking;
  }
}

function isFulfilled({ members }: Present, change: ChangeKind, id: string, storeId: string | undefined): boolean {
  const member = members.find((one) => one.member === id);
  const serving = members.filter(({ state }) => state === 'serving');
  if (serving.length < majority(members.length)) return false;
  if (change === 'remove') return member === undefined;
  if (change === 'home') return members[0]?.member === id && member?.state === 'serving';
  return member?.storeId === storeId && member?.state === 'serving';
}

/** Now and then the member that carries out the change is killed in the middle of it. */
async function strikeCoordinator(world: World, dice: Dice, said: () => string, present: Present | undefined) {
  const id = present?.members.find(({ takesWrites }) => takesWrites)?.member;
  if (world.calmForMs > 0 || !dice.chance(0.4)) return;
  if (!(await world.until(() => /epoch \d+ ends/.test(said()), 5_000))) return;
  await world.last(dice.between(0, 300));
  const host = world.options.hosts.find((one) => one.id === id && !one.isTaken && one.isRunning);
  if (host === undefined) return;
  host.isTaken = true;
  world.say(`${host.id}: SIGKILL, while it changes the members`);
  await host.kill();
  await world.last(dice.between(0, 3_000));
  world.giveBack([host]);
}

/** Waits until the process of a store that has no vote any more has ended by itself. */
async function untilLeft(world: World, host: Host): Promise<void> {
  while (!(await world.until(() => !host.isTaken && !host.isRunning, 1_000))) {
    requireTime(world, `${host.id} was taken out, and its process runs on`);
  }
  world.say(`${host.id}: has left, and its directory is deleted`);
  await dismiss(world, host);
}

/** Nobody starts it again, and its directory is gone. */
async function dismiss({ options }: World, host: Host): Promise<void> {
  options.hosts.splice(options.hosts.indexOf(host), 1);
  await rm(host.dataDir, { recursive: true, force: true });
}
