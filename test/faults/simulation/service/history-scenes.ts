import { createRegisters } from '../../../../src/client/index.ts';
import { subjectsOf } from '../../../../src/common/contract/subjects.ts';
import { writeBySubject, writeOutcome } from './clients/plain-requests.ts';
import { propose } from './clients/proposals.ts';
import { sleep, until } from './clients/sleep.ts';
import type { MemberHost } from './member-host.ts';
import type { Scene } from './scenes.ts';
import type { ClientHost, ServiceWorld } from './service-world.ts';

/* In these scenes, members meet old decisions again, and plain subscribers in every region must get none of them. */

export const NO_HISTORY = 'a plain subscriber gets no old decision';
export const NOT_RETIRED = 'a retired value is never published';

/** After this time, the members have announced all that they will about what happened before. */
const QUIET_MS = 10_000;

/** Runs an action, and flags each decision on one of the names that a subscriber gets meanwhile or soon after. */
async function expectSilence(world: ServiceWorld, property: string, names: readonly string[], act: () => unknown) {
  while (world.clients.length < 3) await world.addClient();
  const { decidedOf, nameIn } = subjectsOf();
  const subscriptions = await Promise.all(
    world.clients.map(({ process, nats }) =>
      process.call(async () =>
        nats.subscribe(decidedOf('>'), {
          callback: (_, { subject }) => {
            const name = nameIn(subject);
            if (names.includes(name)) world.recorder.flag(property, `${process.name} got it`, name);
          },
        }),
      ),
    ),
  );
  await act();
  await world.heal();
  await sleep(QUIET_MS);
  for (const [at, { process }] of world.clients.entries()) process.enter(() => subscriptions[at]?.unsubscribe());
}

async function writeHistory({ registers }: ServiceWorld, { process, application }: ClientHost): Promise<string[]> {
  const names = Array.from({ length: 20 }, () => registers.fresh());
  for (const name of names) await process.call(() => application.writeUntilKnown(name));
  await sleep(QUIET_MS);
  return names;
}

/** Cuts a member off from the others, with its region if it has one. Returns a function that ends the cut. */
function cutOff({ regions, nats, members }: ServiceWorld, { name }: MemberHost): () => void {
  const mend = regions?.cut(name, 2);
  if (mend !== undefined) return () => mend('lose');
  const isMember = (process: string) => members.some((member) => member.name === process);
  const isLost = (from: string, to: string) => isMember(from) && isMember(to) && (from === name) !== (to === name);
  nats.losses.add(isLost);
  return () => void nats.losses.delete(isLost);
}

/** The home gets a new store, whose first incarnation is the one in the ballots of the old decisions. */
const storeReplaced: Scene = async (world, client) => {
  const home = world.members.find(({ name, status }) => name === status?.members[0]);
  const other = world.members.find((member) => member !== home);
  if (home === undefined || other === undefined) return;
  home.kill();
  await world.heal();
  await until(() => world.leadership === home, QUIET_MS);
  const names = await writeHistory(world, client);
  await expectSilence(world, NO_HISTORY, names, async () => {
    const epoch = other.status?.epoch ?? 0;
    const change = JSON.stringify({ epoch, remove: [], add: [{ member: home.name, storeId: home.replaceStore() }] });
    const ask = () => client.nats.request(subjectsOf().changeOf(other.name), change).catch(() => undefined);
    await sleep(3_000);
    await client.process.call(ask);
    await until(() => home.status?.epoch === epoch + 1, 30_000);
  });
};

/** Most members are away for a while. */
const majorityAway: Scene = async (world, client) => {
  const names = await writeHistory(world, client);
  await expectSilence(world, NO_HISTORY, names, async () => {
    for (const member of world.dice.shuffle(world.members).slice(Math.floor(world.members.length / 2))) member.kill();
    await sleep(QUIET_MS);
  });
};

/** A member crashes and forgets which of its votes were chosen. Then clients read those registers. */
const readAfterCrash: Scene = async (world, client) => {
  const names = await writeHistory(world, client);
  await expectSilence(world, NO_HISTORY, names, async () => {
    world.dice.pick(world.members).loseMarks();
    await world.heal();
    await sleep(QUIET_MS);
    for (const { process, application } of world.clients)
      await process.call(() => Promise.all(names.map((name) => application.find(name))));
  });
};

/** A name is retired while a member is cut off, and its writer repeats the write in every region. */
const retiredBehindCut: Scene = async (world, client) => {
  const { members, registers, recorder, regions } = world;
  while (world.clients.length < 3) await world.addClient();
  const [name, proposed] = [registers.fresh(), propose('retired-behind-cut', 1, 0)];
  const write = ({ process, nats }: ClientHost) => process.call(() => writeBySubject(nats, name, proposed, 2_000));
  const call = recorder.beginWrite('scene', name, proposed.proposal);
  const answer = await write(client);
  recorder.end(call, writeOutcome(answer), answer.seen);
  await sleep(QUIET_MS);
  const away = members.find((one) => regions === undefined || regions.of(one.name) !== regions.of(client.process.name));
  if (away === undefined || answer.outcome !== 'won') return;
  const mend = cutOff(world, away);
  await sleep(QUIET_MS);
  const retirement = { rule: { kind: 'name', name }, invokedAt: recorder.instant() } as const;
  const retire = () => createRegisters(client.nats).retire(name);
  const isRetired = await client.process.call(retire).then(Boolean, () => false);
  recorder.retirements.push({
    ...retirement,
    returnedAt: recorder.instant(),
    outcome: isRetired ? 'retired' : 'unknown',
  });
  await expectSilence(world, NOT_RETIRED, isRetired ? [name] : [], async () => {
    for (const socket of world.nats.sockets) if (socket.process.name === away.name) world.nats.drop(socket);
    await sleep(QUIET_MS);
    // These calls stay out of the history: a member that is cut off answers from memory.
    await Promise.all(world.clients.map(write));
    await sleep(3_000);
    mend();
  });
};

export const HISTORY_SCENES = { storeReplaced, majorityAway, readAfterCrash, retiredBehindCut };
