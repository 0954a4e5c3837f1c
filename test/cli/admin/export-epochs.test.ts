import { connect, type NatsConnection } from 'nats';
import { beforeEach, expect, test } from 'vitest';
import { copyDecided } from '../../../src/cli/admin/export/export.ts';
import { createRegisters } from '../../../src/client/index.ts';
import type { ServiceStatus } from '../../../src/common/contract/status.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { decodePull, encodePulled } from '../../../src/common/formats/journal.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { accepted } from '../../support/paxos.ts';
import { undo } from '../../support/undo.ts';

let connection: NatsConnection;
beforeEach(async () => {
  const server = await startNatsServer();
  undo.add(() => server.stop());
  connection = await connect({ servers: server.url });
  undo.add(() => connection.close());
});

/** Serves a journal of one commit as a member, and returns the status of that member. */
function member(id: string, epoch: number, members: string[], journal: string[]): ServiceStatus {
  const sender = { cluster: 'c', member: id, storeId: `${id} of ${epoch}`, epoch, incarnation: 1, commits: 1 };
  connection.subscribe(subjectsOf().pullOf(id), {
    callback: (_, message) => {
      const { names } = decodePull(message.data);
      const registers = journal
        .filter((name) => names?.includes(name) ?? true)
        .map((name) => ({ name, accepted: accepted('0/n1/1', 'op'), decided: true }));
      const next = { commit: 1, skip: names?.length ?? 0 };
      const page = encodePulled({ type: 'pulled', sender: { ...sender, session: 's' }, next, registers });
      // Of two stores with one name, the earlier one answers first.
      setTimeout(() => message.respond(page), 10 * epoch);
    },
  });
  return { ...sender, members, prefix: 'register', clash: null, state: 'serving' } as unknown as ServiceStatus;
}

/** Exports, with one list of answers for each request for the status. The last one lasts. */
async function exported(...answers: ServiceStatus[][]): Promise<string[]> {
  const names: string[] = [];
  const statuses = async () => (answers.length > 1 ? answers.shift() : answers[0]) ?? [];
  await copyDecided(
    { connection, registers: createRegisters(connection), statuses },
    {
      isWanted: () => true,
      write: async (registers) => void names.push(...registers.map(({ name }) => name)),
      writeRules: async () => undefined,
      onProgress: () => undefined,
    },
  );
  return names.sort();
}

const THREE = ['n1', 'n2', 'n3'];

test('the majority is that of the latest epoch, though a member is still in a smaller one', async () => {
  const five = [...THREE, 'n4', 'n5'];
  const behind = [member('n1', 0, THREE, ['a']), member('n2', 2, five, ['a'])];
  const quorum = ['n3', 'n4', 'n5'].map((id) => member(id, 2, five, ['a', 'b']));
  expect(await exported([...behind, ...quorum])).toEqual(['a', 'b']);
});

test('a store that was replaced does not answer for its successor', async () => {
  const replaced = member('n2', 0, THREE, ['a']);
  const voters = [member('n1', 1, THREE, ['a']), member('n2', 1, THREE, ['a', 'b'])];
  expect(await exported([...voters, replaced])).toEqual(['a', 'b']);
});

test('members that have voted on their successors are no majority', async () => {
  const ended = ['n1', 'n2'].map((id) => member(id, 0, THREE, ['a', '_epoch.1']));
  await expect(exported(ended)).rejects.toThrow(/members are changing/);
});

test('an export that meets a change of members waits for the new ones', async () => {
  const ended = ['n1', 'n2'].map((id) => member(id, 0, THREE, ['a', '_epoch.1']));
  const next = ['n3', 'n4'].map((id) => member(id, 1, ['n2', 'n3', 'n4'], ['a', '_epoch.1', 'b']));
  expect(await exported(ended, next)).toEqual(['a', 'b']);
});

test('an old copy does not answer for the store that has reported its status', async () => {
  const setBack = { ...member('n3', 0, THREE, ['a']), commits: 2 };
  await expect(exported([member('n2', 0, THREE, ['a']), setBack])).rejects.toThrow(/only 1 could be read/);
});

test('one member of each of two clusters is no majority', async () => {
  const n1 = member('n1', 0, THREE, ['a']);
  await expect(exported([n1, { ...n1, storeId: 'other' }])).rejects.toThrow(/Several clusters/);
});
