import { subjectsOf } from '../../../../src/common/contract/subjects.ts';
import { sleep, until } from './clients/sleep.ts';
import type { MemberHost } from './member-host.ts';
import type { Outage } from './operations/operation-checker.ts';
import type { ServiceWorld } from './service-world.ts';

/** Strikes, and undoes what it did after `durationMs`. `member` is mostly the one that takes the writes. */
type Fault = (world: ServiceWorld, member: MemberHost, durationMs: number) => Promise<void> | void;

/** A drain may have to wait for the end of a freeze or of a hung disk. */
const DRAIN_MAX_MS = 30_000;

/** Takes members away in one of three ways, and starts them again. */
async function takeAway(members: readonly MemberHost[], how: 'kill' | 'freeze' | 'drain', durationMs: number) {
  for (const member of members) member[how]();
  await sleep(durationMs);
  // A member that is still draining would miss its start, and stay down after the fault has ended.
  if (how === 'drain' && !(await until(() => !members.some(({ isDraining }) => isDraining), DRAIN_MAX_MS)))
    throw new Error('A drain did not end.');
  for (const member of members) member.start();
}

export async function lose({ nats }: ServiceWorld, durationMs: number, isLost: (from: string, to: string) => boolean) {
  nats.losses.add(isLost);
  await sleep(durationMs);
  nats.losses.delete(isLost);
}

function majorityOf({ dice, members }: ServiceWorld): MemberHost[] {
  return dice.shuffle(members).slice(Math.floor(members.length / 2));
}

const FAULTS: Readonly<Record<string, Fault>> = {
  'crash of a member': (_, member, durationMs) => takeAway([member], 'kill', durationMs),
  'drain of a member': (_, member, durationMs) => takeAway([member], 'drain', durationMs),
  'frozen member': (_, member, durationMs) => takeAway([member], 'freeze', durationMs),
  'hung disk': async (_, { disk }, durationMs) => {
    disk.hangs = () => true;
    await sleep(2 * durationMs);
    disk.release();
  },
  'crash of a majority': (world, _, durationMs) => takeAway(majorityOf(world), 'kill', 2 * durationMs),
  'frozen majority': (world, _, durationMs) => takeAway(majorityOf(world), 'freeze', 2 * durationMs),
  'crash of all members': ({ members }, _, durationMs) => takeAway(members, 'kill', durationMs),
  'frozen client': async ({ dice, clients }, _, durationMs) => {
    const { process } = dice.pick(clients);
    process.freeze();
    await sleep(durationMs);
    process.thaw();
  },
  'member that another one does not hear': (world, member, durationMs) => {
    const deaf = world.dice.pick(world.members.filter((other) => other !== member));
    return lose(world, durationMs, (from, to) => from === member.name && to === deaf.name);
  },
  'member that hears no other': (world, member, durationMs) =>
    lose(world, durationMs, (from, to) => to === member.name && world.members.some(({ name }) => name === from)),
  'lost answers': (world, _, durationMs) => {
    const { name } = world.dice.pick(world.clients).process;
    return lose(world, durationMs, (_, to) => to === name);
  },
  reconnect: ({ nats, dice }) => {
    for (const socket of dice.shuffle(nats.sockets).slice(0, 2)) nats.drop(socket);
  },
  'stalled connection': ({ nats, dice }, _, durationMs) => dice.shuffle(nats.sockets)[0]?.stall(durationMs),
  'restart of NATS': ({ nats }, _, durationMs) => nats.restart(durationMs / 4),
  'change of the home': async ({ dice, members, clients }, member) => {
    const change = { epoch: member.status?.epoch ?? 0, remove: [], add: [], home: dice.pick(members).name };
    const { process, nats } = dice.pick(clients);
    const ask = () => nats.request(subjectsOf().changeOf(member.name), JSON.stringify(change));
    await process.call(ask).catch(() => undefined);
  },
};

/** Cuts the links from a member's region. What was sent meanwhile is lost, or arrives when the link is back. */
async function cutOff({ regions, dice }: ServiceWorld, { name }: MemberHost, links: number, durationMs: number) {
  const mend = regions?.cut(name, links);
  await sleep(durationMs);
  mend?.(dice.chance(0.5) ? 'deliver' : 'lose');
}

const REGION_FAULTS: Readonly<Record<string, Fault>> = {
  'lost link between regions': (world, member, durationMs) => cutOff(world, member, 1, 2 * durationMs),
  'lost region': (world, member, durationMs) => cutOff(world, member, 2, 2 * durationMs),
};

/** The faults that leave every client a healthy majority, as long as they come alone. */
const TOLERATED: ReadonlySet<string> = new Set([
  'crash of a member',
  'drain of a member',
  'hung disk',
  'member that another one does not hear',
  'lost link between regions',
  'reconnect',
  'change of the home',
]);

/** A fault, and the time for which it lasted. */
export interface Struck extends Outage {
  readonly name: string;
}

/**
 * Returns the times in which some client may have had no healthy majority.
 * @param hasDuplicates if so, only the leader takes writes, and a region needs its link to that member.
 */
export function outagesIn(faults: readonly Struck[], hasDuplicates: boolean): Outage[] {
  return faults.flatMap(({ name, fromMs, toMs }, at) => {
    const othersEndMs = Math.max(...faults.slice(0, at).map((earlier) => earlier.toMs));
    if (!TOLERATED.has(name) || (hasDuplicates && name in REGION_FAULTS)) return { fromMs, toMs };
    return othersEndMs > fromMs ? { fromMs, toMs: Math.min(toMs, othersEndMs) } : [];
  });
}

/** Brings faults that overlap, for a time. Resolves with all of them, in order, once the last one is undone. */
export async function bringFaults(world: ServiceWorld, lastsMs: number): Promise<Struck[]> {
  const { dice, members, timeline } = world;
  const endMs = timeline.nowMs + lastsMs;
  const meanMs = dice.pick([800, 2_000, 4_000]);
  // A run with a few kinds of faults gets deeper into each than one with all of them.
  const kinds = dice.shuffle(Object.entries(FAULTS)).slice(0, 2 + dice.below(6));
  if (world.regions !== undefined) kinds.push(...Object.entries(REGION_FAULTS));
  const struck: Promise<Struck>[] = [];
  world.nats.lateShare = dice.pick([0, 0.05, 0.3]);
  for (await sleep(dice.wait(meanMs)); timeline.nowMs < endMs; await sleep(dice.wait(meanMs))) {
    const [name, fault] = dice.pick(kinds);
    const member = (dice.chance(0.5) ? world.leadership : undefined) ?? dice.pick(members);
    const durationMs = 100 * 70 ** dice.next();
    world.count(name);
    world.note(`FAULT ${name} (${member.name}, ${Math.round(durationMs)} ms)`);
    const fromMs = timeline.nowMs;
    struck.push(Promise.resolve(fault(world, member, durationMs)).then(() => ({ name, fromMs, toMs: timeline.nowMs })));
  }
  return await Promise.all(struck);
}
