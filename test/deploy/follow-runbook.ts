import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { initStore } from '../../src/node/index.ts';
import { commandsBelow, type Deployment } from '../docs/commands.ts';
import { readPage } from '../docs/page.ts';
import { SecuredNats } from '../support/secured-nats.ts';
import { Undo } from '../support/undo.ts';
import { type Deployed, deploy } from './deployments.ts';
import { useFeatures } from './features.ts';

const RUNBOOK = 'docs/RUNBOOK.md';
const MEMBERS = ['n1', 'n2', 'n3'];

/** Returns the command that the runbook gives in place of `stele restore`. */
function copyCommand(): string {
  const [, command] = /`(cp [^`]+)`\s+instead\s+of\s+`stele restore`/.exec(readPage(RUNBOOK)) ?? [];
  if (command === undefined) throw new Error(`${RUNBOOK} names no command to run instead of "stele restore"`);
  return command;
}

/** Follows the entries of the runbook word by word on a deployment, with the users, variables and permissions that it has. */
export function followRunbook(deployment: Deployment): void {
  const undo = new Undo();
  let nats: SecuredNats;
  let deployed: Deployed;
  beforeAll(async () => {
    nats = await SecuredNats.start(3);
    undo.add(() => nats.stop());
    deployed = await deploy(deployment, nats);
    undo.add(() => deployed.host.stop());
    for (const id of MEMBERS) {
      await initStore({ dataDir: deployed.dataOf(id), member: id, members: MEMBERS });
      await deployed.host.supervise(deployed.nameOf(id), deployed.dataOf(id));
    }
    await write('orders.1', 'alice');
  });
  afterAll(() => undo.all());

  const registers = async () => createRegisters(await nats.connect('writer'), { timeoutMs: 60_000 });
  const write = async (name: string, value: string) => (await registers()).write(name, value);
  const read = async (name: string) => (await registers()).read(name);
  const status = () => deployed.follow(RUNBOOK, 'First').catch(String);
  const untilAllServe = () => expect.poll(status).toMatch(/quorum: yes, 3 of 3 members up/);

  test('the home is down for long: another member becomes it', async () => {
    await untilAllServe();
    expect(await deployed.follow(RUNBOOK, 'One member is down')).toMatch(/^n2 +serving, the home/m);
  });

  test('a majority is backed up, as every day', async () => {
    expect(await deployed.follow('docs/OPERATIONS.md', 'Back up and restore')).toMatch(/n1\.backup.*n2\.backup/s);
  });

  test('a disk is lost: its member gets a new store, and a vote', async () => {
    await untilAllServe();
    await deployed.host.loseDisk(deployed.dataOf('n3'));
    expect(await deployed.follow(RUNBOOK, 'A disk is lost')).toMatch(/^n3 +serving/m);
    await untilAllServe();
    expect(await read('orders.1')).toBe('alice');
  });

  test('most members are lost: a new cluster has what the last one held', async () => {
    await write('orders.2', 'bob');
    await untilAllServe();
    const operator = await nats.connect('operator');
    await expect
      .poll(async () => (await operator.request('_register.n3.status.get')).json())
      .toMatchObject({ registers: 2 });
    for (const id of ['n1', 'n2']) await deployed.host.loseDisk(deployed.dataOf(id));
    const said = await deployed.follow(RUNBOOK, 'Most members are lost', MEMBERS);
    expect(said).toMatch(/Made the store of n3/);
    await untilAllServe();
    expect([await read('orders.1'), await read('orders.2')]).toEqual(['alice', 'bob']);
  });

  // The operator of the other deployments is a container, which reaches no directory of a member.
  if (deployment === 'systemd') {
    test('most members are lost: a new cluster has what the last directory held', async () => {
      for (const id of MEMBERS) await deployed.runOn(id, 'systemctl stop stele');
      for (const id of ['n1', 'n2']) await deployed.host.loseDisk(deployed.dataOf(id));
      const rewrite = commandsBelow(RUNBOOK, 'From directories')[0]?.text ?? '';
      const said = await deployed.operate(rewrite.replace('/mnt/n3', deployed.dataOf('n3')));
      expect(said).toMatch(/with 2 registers.*n1, n2 are lost/s);
      const copy = copyCommand();
      for (const { text } of commandsBelow(RUNBOOK, 'Most members are lost').filter(({ of }) => of === deployment)) {
        for (const id of MEMBERS) await deployed.runOn(id, text.replace(/^stele restore [^&]*/, copy.replace('n1', id)));
      }
      await untilAllServe();
      expect([await read('orders.1'), await read('orders.2')]).toEqual(['alice', 'bob']);
    });
  }

  test('the stream is gone: the operator creates and repairs it, and it has every decision', async () => {
    // JetStream refuses while it elects a leader. Each command is safe to repeat.
    const until = (command: () => Promise<string>) => expect.poll(command, { timeout: 60_000, interval: 1_000 });
    await until(() => deployed.operate('stele stream create')).toMatch(/the stream register_decided/);
    await until(() => deployed.follow(RUNBOOK, 'The stream is behind, lost or short')).toMatch(/is complete/);
    await until(() => deployed.operate('stele stream verify')).toMatch(/^whole: 2 decisions/m);
  });

  test('it offers what the pages offer, to its own users', async () => {
    await untilAllServe();
    await useFeatures({ ...deployed, connect: (user) => nats.connect(user) });
    expect(deployed.host.log()).not.toContain('does not permit');
  });
}
