import assert from 'node:assert/strict';
import { basename, join } from 'node:path';
import { acceptingLoss, commandsBelow } from '../../docs/commands.ts';
import { ROOT, readPage } from '../../docs/page.ts';
import type { Undo } from '../../support/undo.ts';
import { blockOf, DEPLOY, type Deployed, type Id, MEMBERS, OPERATIONS, RUNBOOK, step } from './deployed.ts';
import { connectHosts, Machine } from './machines.ts';
import { startSandbox } from './sandbox.ts';
import { after, local, quoted, type Shell, until } from './shell.ts';
import type { Supplies } from './supplies.ts';

const SERVERS = ['nats-1', 'nats-2', 'nats-3'];

type Machines = Readonly<Record<Id, Machine>>;

/** Installs three members as docs/DEPLOY.md says, each on a machine that systemd has booted. */
export async function deployWithSystemd(work: string, supplies: Supplies, undo: Undo): Promise<Deployed> {
  const { programs, debian, packed, offline } = supplies;
  const layers = [programs, debian];
  await local(`
    cd ${quoted(work)}
    cp -r ${quoted(join(ROOT, 'deploy'))} ${quoted(packed)} .
    rm -rf deploy/nats/certificates
    truncate --size 512M empty-disk
    mkfs.ext4 -q empty-disk`);
  const sandbox = after(`cd ${quoted(work)}`, await startSandbox({ work, layers, readable: layers }, undo));
  console.log(
    `  with ${(await sandbox('systemctl --version | sed 1q; node -v; nats-server -v')).trim().replaceAll('\n', ', ')}`,
  );
  await connectHosts(sandbox, [...SERVERS, ...MEMBERS]);
  await startServers(sandbox);
  const machines = Object.fromEntries(MEMBERS.map((id) => [id, new Machine(sandbox, work, id)])) as Machines;
  const files = (user: string) => `${basename(packed)} deploy/nats/certificates/{servers.pem,${user}.pem,${user}.key}`;
  const installation = `export ${offline}\n${blockOf(DEPLOY, 'systemd')}`;
  const installMember = async (id: Id) => {
    await machines[id].create(layers);
    await sandbox(`cp ${files(id)} deploy/systemd/stele.service ${quoted(machines[id].home)}`);
    await machines[id].shell(forMember(id, installation));
    await machines[id].shell('mountpoint /var/lib/stele');
  };
  const operator = after('cd operator', sandbox);
  await step('systemd', async () => {
    await sandbox(`mkdir operator; cp ${files('operator')} deploy/nats/certificates/writer.* operator`);
    // The operator needs only the line that installs the package.
    await Promise.all([...MEMBERS.map(installMember), operator(installation.split('\n', 2).join('\n'))]);
    await until(operator, blockOf(DEPLOY, 'systemd', 1));
  });
  return deployedOn(machines, operator);
}

/** Starts the servers as the comment of their configuration says. */
async function startServers(sandbox: Shell): Promise<void> {
  await sandbox('cd deploy/nats; sh certificates.sh');
  for (const name of SERVERS) {
    await sandbox(`
      cp -r deploy/nats ${name}; cd ${name}
      NATS_NAME=${name} ip netns exec ${name} nats-server --config server.conf >nats.log 2>&1 &`);
  }
}

/** Puts the id of a member where the pages have n1 as an example. */
function forMember(id: Id, commands: string): string {
  return commands.replaceAll(/\bn1(?=\.pem|\.key| --members|\/[.*])/g, id);
}

function deployedOn(machines: Machines, operator: Shell): Deployed {
  const asWriter = 'STELE_TLS_CERT=writer.pem STELE_TLS_KEY=writer.key STELE_INBOX_PREFIX=_INBOX.writer';
  const runFor: Deployed['runFor'] = async (ids, commands) => {
    let said = '';
    for (const id of ids) {
      const home = quoted(machines[id].home);
      if (commands.includes('*.backup')) await operator(`cp ./*.backup ${home}`);
      if (commands.includes('saved/')) await operator(`cp -a saved ${home}`);
      said += await machines[id].shell(forMember(id, commands));
    }
    return said;
  };
  const loseDisk = (id: Id) => machines[id].reboot({ withNewDisk: true });
  return {
    name: 'systemd',
    operator,
    writer: after(`set -a; . ./operator.env; ${asWriter}`, operator),
    runFor,
    crash: (id) => machines[id].shell('kill -9 "$(systemctl show --value --property MainPID stele)"'),
    loseDisk,
    inStore: (id, commands) => machines[id].shell(`cd /var/lib/stele; ${commands}`),
    copyStore: (id) => operator(`cp -a ${quoted(machines[id].home)}/../var/lib/stele old-${id}`),
    // A unit that systemd is going to restart is "activating".
    untilRefused: (id) => until(machines[id].shell, 'systemctl status stele || true', /Active: failed.*status=4\b/s),
    ownSteps: ({ write, untilWhole }) => ({
      async 'a member stops cleanly, and starts with its machine'() {
        const stop = 'systemctl stop stele; systemctl show --value --property Result stele';
        assert.equal(await machines.n1.shell(stop), 'success\n');
        await write();
        await machines.n1.reboot();
        await untilWhole();
      },
      async 'Scheduled backups'() {
        // The operator's sandbox has no systemd, so the machine of n1 stands in.
        const { shell, home } = machines.n1;
        await operator(
          `cp servers.pem operator.* ../deploy/backup.sh ../deploy/systemd/stele-backup.* ${quoted(home)}`,
        );
        await machines.n2.shell('systemctl stop stele');
        for (const _ of ['first', 'again']) await shell(blockOf(OPERATIONS, 'Scheduled backups', 1));
        await machines.n2.shell('systemctl start stele');
        assert.match(await shell('systemctl list-timers stele-backup.timer'), /03:17:00 UTC/);
        assert.equal(
          await shell('ls /var/lib/stele-backup/00000002-*'),
          'decided.stream.backup\nn1.backup\nn3.backup\n',
        );
        assert.match(await shell('runuser -u nobody cat /var/lib/stele-backup/stele-backup.prom'), /seconds [1-9]/);
        await untilWhole();
      },
      async 'From directories'() {
        await runFor(MEMBERS, 'systemctl stop stele');
        await operator(
          `mkdir earlier; mv ./*.backup earlier; set -a; . ./operator.env; ${blockOf(RUNBOOK, 'Most members are lost', 1)}`,
        );
        for (const id of ['n1', 'n2'] as const) await loseDisk(id);
        await operator(
          `cp -a ${quoted(machines.n3.home)}/../var/lib/stele /mnt/n3\n${acceptingLoss(blockOf(RUNBOOK, 'From directories'))}`,
        );
        const [, copy] = /`(cp [^`]+)`\s+instead\s+of\s+`stele restore`/.exec(readPage(RUNBOOK)) ?? [];
        assert(copy !== undefined, `${RUNBOOK} names no command to run instead of "stele restore"`);
        for (const id of MEMBERS) await operator(`cp -a new ${quoted(machines[id].home)}`);
        for (const { of, text } of commandsBelow(RUNBOOK, 'Most members are lost'))
          if (of === 'systemd') await runFor(MEMBERS, text.replace(/^stele restore [^&\n]*/, `${copy} `));
        await untilWhole();
      },
    }),
  };
}
