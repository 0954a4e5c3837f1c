import { readBySubject } from './clients/plain-requests.ts';
import { propose } from './clients/proposals.ts';
import { sleep } from './clients/sleep.ts';
import type { MemberHost } from './member-host.ts';
import type { Scene } from './scenes.ts';
import type { ClientHost, ServiceWorld } from './service-world.ts';

export const GETS_FEW = 'a silent member gets few requests';
export const IS_GIVEN_BACK = 'a healthy cluster has no extra subscriptions';
export const NOT_FOR_GONE = 'no member has extra subscriptions for a peer that NATS has dropped';
export const NEEDS_MAJORITY = 'a member without a majority has no extra subscriptions';

const REQUESTS = 200;
const TIMEOUT_MS = 2_500;
/** A silent member is meant to get a fourteenth. Chance does not reach this share. */
const SHARE_MAX = 0.2;
/** What DEPLOY.md asks for. */
const SUBSCRIPTIONS_MAX = 100;

type Silence = (world: ServiceWorld, member: MemberHost) => unknown;

const isMember = ({ members }: ServiceWorld, process: string) => members.some(({ name }) => name === process);
const deaf: Silence = (world, { name }) => world.nats.losses.add((from, to) => to === name && isMember(world, from));
const mute: Silence = (world, { name }) => world.nats.losses.add((from, to) => from === name && isMember(world, to));

/** The ways in which a member stops taking part, while NATS keeps its subscriptions. */
export const SILENCES = {
  frozen: (_, member) => member.freeze(),
  deaf,
  mute,
  'cut off': (world, member) => [deaf, mute].map((silence) => silence(world, member)),
} satisfies Record<string, Silence>;

/** Returns the scene in which one member falls silent. The seed picks what is not given. */
export function silentMember(silence?: Silence, place?: number): Scene {
  return async (world, client) => {
    const { dice, members, nats, recorder, settings } = world;
    const victim = members[place ?? dice.below(members.length)] as MemberHost;
    await sleep(settings.peerSilentMs);
    (silence ?? dice.pick(Object.values(SILENCES)))(world, victim);
    const checkVictim = () => checkNoWeight(world, NEEDS_MAJORITY, victim);
    await whileChecking(settings.peerSilentMs + settings.heartbeatMs, checkVictim);
    // NATS prefers the member of a client's region, whatever the weights.
    if (world.regions === undefined) await checkShares(world, client, victim);
    checkVictim();
    for (const { name } of members) {
      const count = nats.subscriptionsOf(name).length;
      if (count > SUBSCRIPTIONS_MAX) recorder.flag('a member has at most 100 subscriptions', `${name} has ${count}`);
    }
    await world.heal();
    await sleep(settings.peerSilentMs);
    for (const member of members) checkNoWeight(world, IS_GIVEN_BACK, member);
  };
}

/** Returns the scene in which a member crashes, at once or after it was frozen for a while. */
export function crashedMember(place: number, wasFrozen: boolean): Scene {
  return async (world) => {
    const { members, settings } = world;
    const victim = members[place] as MemberHost;
    await sleep(settings.peerSilentMs);
    if (wasFrozen) {
      victim.freeze();
      await sleep(settings.peerSilentMs);
    }
    victim.kill();
    if (wasFrozen) await sleep(2 * settings.heartbeatMs);
    await whileChecking(3 * settings.peerSilentMs, () => members.map((one) => checkNoWeight(world, NOT_FOR_GONE, one)));
  };
}

async function whileChecking(durationMs: number, check: () => unknown): Promise<void> {
  const checking = setInterval(check, 50);
  await sleep(durationMs);
  clearInterval(checking);
}

async function checkShares(world: ServiceWorld, client: ClientHost, victim: MemberHost): Promise<void> {
  const { nats, recorder, registers } = world;
  const { process, plain } = client;
  const reached = { write: [] as string[], read: [] as string[] };
  nats.losses.add((from, to, subject) => {
    const [kind] = /(?<=^register\.)(write|read)/.exec(subject) ?? [];
    if (from === process.name && kind !== undefined) reached[kind as keyof typeof reached].push(to);
    return false;
  });
  const call = async (_: unknown, at: number) => {
    await sleep(20 * at);
    const write = plain.write(registers.fresh(), propose(`silent-${at}`, 1, 0), TIMEOUT_MS);
    await Promise.all([write, readBySubject(client.nats, `${registers.prefix}.never.${at}`, TIMEOUT_MS)]);
  };
  await process.call(() => Promise.all(Array.from({ length: REQUESTS }, call)));
  for (const [kind, recipients] of Object.entries(reached)) {
    const share = recipients.filter((name) => name === victim.name).length / recipients.length;
    if (!(share <= SHARE_MAX)) recorder.flag(GETS_FEW, `${victim.name} got ${share} of ${recipients.length} ${kind}s`);
  }
}

function checkNoWeight({ nats, recorder }: ServiceWorld, property: string, { name }: MemberHost): void {
  const subjects = nats.subscriptionsOf(name).flatMap(({ subject, queue }) => (queue ? subject : []));
  if (new Set(subjects).size < subjects.length) recorder.flag(property, `${name} has ${subjects.length}`);
}
