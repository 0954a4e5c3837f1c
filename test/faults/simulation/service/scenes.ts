import { createRegisters } from '../../../../src/client/index.ts';
import { NOBODY, readBySubject, writeBySubject } from './clients/plain-requests.ts';
import { propose } from './clients/proposals.ts';
import { sleep } from './clients/sleep.ts';
import { HISTORY_SCENES } from './history-scenes.ts';
import type { ClientHost, ServiceWorld } from './service-world.ts';
import { silentMember } from './silent-member.ts';

/* Each scene sets up one situation that random faults reach only now and then. It begins in a healthy cluster. */

export type Scene = (world: ServiceWorld, client: ClientHost) => Promise<void>;

/** A write meets a cluster without a majority, and the application repeats it until the majority is back. */
const majorityLost: Scene = async (
  { dice, members, registers, recorder, settings },
  { process, application, nats },
) => {
  const gone = dice.shuffle(members).slice(Math.floor(members.length / 2));
  for (const member of gone) member.kill();
  await sleep(settings.chargeSilentMs);
  const writing = process.call(() => application.writeUntilKnown(registers.fresh()));
  await sleep(2 * settings.peerSilentMs);
  const [name, proposed] = [registers.fresh(), propose('without-majority', 1, 0)];
  const call = recorder.beginWrite('scene', name, proposed.proposal);
  const answers = await process.call(() =>
    Promise.all([writeBySubject(nats, name, proposed, 5_000), readBySubject(nats, name, 5_000)]),
  );
  recorder.end(call, 'unknown', undefined);
  const outcomes = answers.map(({ outcome }) => outcome).join(' and ');
  // A member that has no room for more requests says so, with or without a majority.
  if (answers.includes(NOBODY) || (outcomes !== 'unknown and unavailable' && settings.pendingOperationsMax > 100)) {
    recorder.flag('without a majority, writes are unknown and reads unavailable', `they were ${outcomes}`);
  }
  for (const member of gone) member.start();
  await writing;
};

/** A write is decided, its answer is lost, and nobody serves when the application repeats it, reads and lists. */
const answerLost: Scene = async ({ members, nats, registers }, { process, application }) => {
  const earlier = registers.fresh();
  await process.call(() => application.writeUntilKnown(earlier));
  nats.losses.add((_, to) => to === process.name);
  const writing = process.call(() => application.writeUntilKnown(registers.fresh()));
  await sleep(500);
  for (const member of members) member.kill();
  nats.losses.clear();
  await process.call(() => Promise.all([application.find(earlier), application.list(), sleep(11_000)]));
  for (const member of members) member.start();
  await writing;
};

/** The home has room for two writes, and its acting leader does not hear it. So both take writes, and one refuses many. */
const overloadedHome: Scene = async (world, { process, plain }) => {
  const { members, nats, registers } = world;
  const [home, deputy] = (members[0]?.status?.members ?? []).map((id) => members.find(({ name }) => name === id));
  home?.kill();
  home?.start({ pendingOperationsMax: 2 });
  await world.heal();
  nats.losses.add((from, to) => from === home?.name && to === deputy?.name);
  for (let burst = 1; burst <= 4; burst += 1) {
    await sleep(1_500);
    const write = (_: unknown, index: number) =>
      plain.write(registers.fresh(), propose(`burst-${burst}-${index}`, 1, 0), 2_500);
    await process.call(() => Promise.all(Array.from({ length: 12 }, write)));
  }
  home?.kill();
};

/** A list begins, and the members are killed and started again while the application is busy with its first name. */
const listInterrupted: Scene = async (world, { process, application }) => {
  const { members, registers } = world;
  // Long names fill several pages, if NATS carries little.
  const names = Array.from({ length: 40 }, () => registers.fresh('x'.repeat(200)));
  for (const name of names) await process.call(() => application.writeUntilKnown(name));
  const listing = process.call(() => application.list(2_000));
  await sleep(500);
  for (const member of members) member.kill();
  await world.heal();
  await listing;
};

/** A register is decided while the application that waits for it receives no announcements. */
const announcementLost: Scene = async ({ nats, registers }, { process, application }) => {
  const name = registers.fresh();
  nats.losses.add((_, to, subject) => to === process.name && subject.startsWith('register.decided.'));
  process.enter(() => application.beginWait(name));
  await sleep(1_000);
  await process.call(() => application.writeUntilKnown(name));
};

/** The last decision of the stream is retired while one reader has a backlog, and then NATS restarts. */
const retiredWhileRead: Scene = async (world, client) => {
  const { process, application, nats } = client;
  const { registers, recorder } = world;
  world.addReaders(client);
  await sleep(6_000);
  const names = Array.from({ length: 100 }, () => registers.fresh('plain'));
  for (const name of names) await process.call(() => application.writeUntilKnown(name));
  const rule = { kind: 'name', name: names.at(-1) ?? '' } as const;
  const invokedAt = recorder.instant();
  await process.call(() => createRegisters(nats).retire(rule.name));
  recorder.retirements.push({ rule, invokedAt, returnedAt: recorder.instant(), outcome: 'retired' });
  await sleep(3_000);
  world.nats.restart(100);
  await sleep(7_000);
  await process.call(() => application.writeUntilKnown(registers.fresh('plain')));
};

export const SCENES = {
  majorityLost,
  answerLost,
  overloadedHome,
  listInterrupted,
  announcementLost,
  retiredWhileRead,
  silentMember: silentMember(),
  ...HISTORY_SCENES,
};
