import { cp, mkdir, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { initStore } from '../../src/node/index.ts';
import { openForUpkeep } from '../../src/store/open.ts';
import { damageText } from '../cli/admin/salvage/damage.ts';
import { start } from '../cli/support.ts';
import { acceptingLoss, commandsBelow } from '../docs/commands.ts';
import { readPage } from '../docs/page.ts';
import { SecuredNats } from '../support/secured-nats.ts';
import { Undo } from '../support/undo.ts';
import { type Deployed, deploy, type Imitated } from './deployments.ts';
import { useFeatures } from './features.ts';

const RUNBOOK = 'docs/RUNBOOK.md';
const MEMBERS = ['n1', 'n2', 'n3'];
const MOST_ARE_LOST = 'Most members are lost';
/** Bytes that are neither JSON nor text. */
const LATE_VALUE = Uint8Array.of(0, 255, 10, 13);

/** Returns the command that the runbook gives in place of `stele restore`. */
function copyCommand(): string {
  const [, command] = /`(cp [^`]+)`\s+instead\s+of\s+`stele restore`/.exec(readPage(RUNBOOK)) ?? [];
  if (command === undefined) throw new Error(`${RUNBOOK} names no command to run instead of "stele restore"`);
  return command;
}

/** Follows the entries of the runbook word by word on a deployment, with the users, variables and permissions that it has. */
export function followRunbook(deployment: Imitated): void {
  const undo = new Undo();
  let nats: SecuredNats;
  let deployed: Deployed;
  let operator: NatsConnection;
  beforeAll(async () => {
    nats = await SecuredNats.start(3);
    undo.add(() => nats.stop());
    operator = await nats.connect('operator');
    deployed = await deploy(deployment, nats);
    undo.add(() => deployed.host.stop());
    for (const id of MEMBERS) {
      await initStore({ dataDir: deployed.dataOf(id), member: id, members: MEMBERS });
      await mkdir(join(deployed.dataOf(id), 'lost+found'));
      await deployed.host.supervise(id, deployed.dataOf(id));
    }
    await write('orders.1', 'alice');
  });
  afterAll(() => undo.all());

  const registers = async () => createRegisters(await nats.connect('writer'), { timeoutMs: 60_000 });
  const write = async (name: string, value: string) => (await registers()).write(name, value);
  const read = async (name: string) => (await registers()).read(name);
  const status = () => deployed.follow(RUNBOOK, 'First').catch(String);
  const untilAllServe = () => expect.poll(status).toMatch(/quorum: yes, 3 of 3 members up/);
  const supervise = (verb: 'start' | 'stop', id: string) => deployed.host.run(`supervise ${verb} ${id}`);
  const statusOf = async (id: string) => (await operator.request(`_register.${id}.status.get`)).json();

  /** Runs a command of the observer, with its own user. */
  const asObserver = (...args: string[]) => {
    const { nats: url, tlsCa = '', tlsCert = '', tlsKey = '' } = nats.flagsOf('observer');
    const access = ['--nats', url, '--tls-ca', tlsCa, '--tls-cert', tlsCert, '--tls-key', tlsKey];
    const running = start([...args, '--data', deployed.host.path('observer'), ...access]);
    const kill = async () => {
      running.process.kill('SIGKILL');
      await running.ended;
    };
    undo.add(kill);
    return { ended: running.ended, kill };
  };

  /** Checks that some steps leave the directory of n3 in its place, as a mount point requires. */
  const onMountPoint = async (steps: () => Promise<string>) => {
    const directory = deployed.dataOf('n3');
    const { ino } = await stat(directory);
    const said = await steps();
    expect((await stat(directory)).ino).toBe(ino);
    expect(await readdir(directory)).toContain('lost+found');
    return said;
  };

  /** Runs commands for all members: with systemd, on each machine with its own id. */
  const onEach = async (commands = '') => {
    if (deployment !== 'systemd') await deployed.operate(commands);
    else for (const id of MEMBERS) await deployed.runOn(id, commands.replace('n1', id));
  };

  test('the home is down for long: another member becomes it', async () => {
    await untilAllServe();
    expect(await deployed.follow(RUNBOOK, 'One member is down')).toMatch(/^n2 +serving, the home/m);
  });

  test('a majority is backed up, as every day', async () => {
    expect(await deployed.follow('docs/OPERATIONS.md', 'Back up and restore')).toMatch(/n1\.backup.*n2\.backup/s);
  });

  test('a store is damaged: its member gets a new one on the same disk, and a vote', async () => {
    await untilAllServe();
    await supervise('stop', 'n3');
    await writeFile(join(deployed.dataOf('n3'), 'stele.sqlite'), 'damaged');
    expect(await onMountPoint(() => deployed.follow(RUNBOOK, 'A disk is lost'))).toMatch(/^n3 +serving/m);
    await untilAllServe();
    expect(await read('orders.1')).toBe('alice');
  });

  test('the stream is gone: the operator creates and repairs it, and it has every decision', async () => {
    // JetStream refuses while it elects a leader. Each command is safe to repeat.
    const until = (command: () => Promise<string>) => expect.poll(command, { timeout: 60_000, interval: 1_000 });
    await until(() => deployed.operate('stele stream create')).toMatch(/the stream register_decided/);
    await until(() => deployed.follow(RUNBOOK, 'The stream is behind, lost or short')).toMatch(/is complete/);
    await until(() => deployed.operate('stele stream verify')).toMatch(/^whole: 1 decisions/m);
  });

  test('most members are lost: a new cluster has what the last member, the observer and the stream held', async () => {
    await Promise.all([write('orders.2', 'bob'), write('orders.retired', 'secret')]);
    await expect.poll(() => statusOf('n3')).toMatchObject({ registers: 3 });
    await supervise('stop', 'n3');

    // Only the observer will have the rule, and only the stream the last write.
    expect(await asObserver('init', '--learner', '--id', 'observer').ended).toMatchObject({ code: 0 });
    let observer = asObserver('node', '--observer');
    await deployed.operate('stele retire orders.retired --yes');
    await expect.poll(() => statusOf('observer')).toMatchObject({ retirement: { erasedEntries: 1 } });
    await observer.kill();
    await (await registers()).write('orders.late', LATE_VALUE, { opId: 'first' });
    await deployed.operate('stele watch orders.late --from start --count 1');
    for (const id of ['n1', 'n2']) await supervise('stop', id);
    for (const id of ['n1', 'n2']) await deployed.host.loseDisk(deployed.dataOf(id));

    await supervise('start', 'n3');
    observer = asObserver('node', '--observer');
    for (const member of ['n3', 'observer']) await expect.poll(() => statusOf(member)).toMatchObject({ member });
    await deployed.operate(commandsBelow(RUNBOOK, MOST_ARE_LOST)[0]?.text.replaceAll('n3', 'observer') ?? '');
    await observer.kill();
    const said = await onMountPoint(() => deployed.follow(RUNBOOK, MOST_ARE_LOST, MEMBERS, acceptingLoss));
    expect(said).toMatch(/Made the store of n3.*^whole: /ms);
    expect(said).not.toMatch(/conflict|Nothing shows|stream backup/);
    await untilAllServe();
    expect([await read('orders.1'), await read('orders.2')]).toEqual(['alice', 'bob']);
    const late = await (await registers()).write('orders.late', 'second');
    expect([late.outcome, late.winner, [...late.bytes]]).toEqual(['lost', 'first', [...LATE_VALUE]]);
    await expect(write('orders.retired', 'again')).rejects.toMatchObject({ code: 'STELE_RETIRED' });
  });

  // The operator of Compose is a container, which reaches no directory of a member.
  if (deployment === 'systemd') {
    test('most members are lost: a new cluster has what the last directory and the stream held', async () => {
      await supervise('stop', 'n3');
      await write('orders.3', 'carol');
      await deployed.operate('stele watch orders.3 --from start --count 1');
      for (const id of MEMBERS) await deployed.runOn(id, 'systemctl stop stele');
      await deployed.operate(`rm ./*.backup\n${commandsBelow(RUNBOOK, MOST_ARE_LOST)[1]?.text}`);
      for (const id of ['n1', 'n2']) await deployed.host.loseDisk(deployed.dataOf(id));
      const rewrite = commandsBelow(RUNBOOK, 'From directories')[0]?.text ?? '';
      const said = await deployed.operate(acceptingLoss(rewrite).replace('/mnt/n3', deployed.dataOf('n3')));
      expect(said).toMatch(/with 4 registers.*n1, n2 are lost/s);
      const copy = copyCommand();
      for (const { text } of commandsBelow(RUNBOOK, MOST_ARE_LOST).filter(({ of }) => of === deployment)) {
        for (const id of MEMBERS)
          await deployed.runOn(id, text.replace(/^stele restore [^&]*/, copy.replace('n1', id)));
      }
      await untilAllServe();
      expect([await read('orders.1'), await read('orders.3')]).toEqual(['alice', 'carol']);
    });
  }

  test('every store is damaged: a new cluster has all registers', async () => {
    await untilAllServe();
    for (const id of MEMBERS) await write(`orders.damaged.${id}`, `lost by ${id}`);
    const countOf = async (id: string) => ((await statusOf(id)) as { registers: number }).registers;
    await expect.poll(async () => new Set(await Promise.all(MEMBERS.map(countOf))).size).toBe(1);
    for (const id of MEMBERS) await supervise('stop', id);
    for (const id of MEMBERS) {
      // A slow member is killed by the second signal. Its index would then be too old for a proof.
      await (await openForUpkeep(deployed.dataOf(id))).close();
      damageText(deployed.dataOf(id), `lost by ${id}`);
    }
    const [stop, salvage, install] = commandsBelow(RUNBOOK, 'Every store is damaged').flatMap(
      ({ of = deployment, text }) => (of === deployment ? text : []),
    );
    await onEach(stop);
    // With systemd, the operator copies the directories by any means.
    for (const id of deployment === 'systemd' ? MEMBERS : []) {
      await cp(deployed.dataOf(id), deployed.host.path('shell', `old-${id}`), { recursive: true });
    }
    const said = await deployed.operate(salvage ?? '');
    await onEach(install);
    expect(said).toMatch(/(is damaged.*){3}Nothing is lost/s);
    await untilAllServe();
    for (const id of MEMBERS) expect(await read(`orders.damaged.${id}`)).toBe(`lost by ${id}`);
    expect(await read('orders.1')).toBe('alice');
  });

  test('it offers what the pages offer, to its own users', async () => {
    await untilAllServe();
    await useFeatures({ ...deployed, connect: (user) => nats.connect(user) });
    expect(deployed.host.log()).not.toContain('does not permit');
  });
}
