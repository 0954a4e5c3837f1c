import { rename, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { exists } from '../../../src/store/files.ts';
import { BALLAST, damageOldBlock, OLD_VALUE } from '../../store/old-damage.ts';
import { MEMBERS, OBSERVER, type Site } from './site.ts';

/** A fault, and everything that an operator must be told about it. */
export interface Fault {
  readonly name: string;
  /** Whether the system tests run it. `npm run test:signals` runs all. */
  readonly isInCi?: true;
  readonly cause: (site: Site) => Promise<unknown>;
  /** All alerts that fire while it lasts. The first is the one whose entry in the runbook must help. */
  readonly alerts: readonly [string, ...string[]];
  /** The counters that keep rising while it lasts. */
  readonly rising?: RegExp;
  /** The step of that entry that `mend` takes. */
  readonly step: RegExp;
  /** The process whose log names the cause, and the words. */
  readonly log: readonly [id: string, words: RegExp];
  /** The words of `stele status`. */
  readonly status: RegExp;
  readonly hasQuorum: boolean;
  /** Checks what else must hold while it lasts. */
  readonly meanwhile?: (site: Site) => Promise<unknown>;
  readonly mend: (site: Site) => Promise<unknown>;
}

const NOBODY_HEARD = ['SteleMemberDown', 'SteleSecondMemberDown'] as const;
const ONE_GONE = ['SteleMemberDown', 'SteleScrapeFails'] as const;

/** Gives n2 and n3 the permission that n1 needs to send, as a careless copy does. */
export const withSenderN1 = (roles: string) => roles.replaceAll(/(?<="_register\.\*\.\*\.\*\.)n[23]/g, 'n1');
const withoutMembers = (roles: string) => roles.replaceAll(/"CN=(n\d)"/g, '"CN=former-$1"');
const shippedRoles = (site: Site) => site.setRoles();

async function restartAll(site: Site, meanwhile?: () => Promise<unknown>): Promise<void> {
  await site.stop('SIGKILL', ...MEMBERS);
  await meanwhile?.();
  await site.start(...MEMBERS);
}

/** What a deaf member may still subscribe to. Without it, a newer NATS server ends its service, and it exits. */
const ONLY_SERVICE = '"_register.*.status.get", "_register.@.prefix.read.*"';

const OF_NATS: readonly Fault[] = [
  {
    name: 'NATS goes away',
    cause: (site) => site.killNats(),
    alerts: ['SteleNatsLost', 'SteleNoQuorum', ...NOBODY_HEARD],
    step: /Correct the server/,
    log: ['n1', /has no connection to NATS.*nothing listens there/],
    status: /No NATS server can be reached/,
    hasQuorum: false,
    mend: (site) => site.startNats(),
  },
  {
    name: 'NATS is away when the members start',
    isInCi: true,
    cause: (site) => restartAll(site, () => site.killNats()),
    alerts: ['SteleNatsLost', 'SteleNoQuorum'],
    step: /Correct the server/,
    log: ['n1', /has no connection to NATS.*nothing listens there/],
    status: /No NATS server can be reached/,
    hasQuorum: false,
    mend: (site) => site.startNats(),
  },
  {
    name: 'NATS begins to refuse the members',
    cause: (site) => site.setRoles(withoutMembers),
    alerts: ['SteleNatsLost', 'SteleNoQuorum', ...NOBODY_HEARD],
    step: /Correct .* the credentials/,
    log: ['n1', /has no connection to NATS.*(certificate|credentials|user)/],
    status: /No member answered/,
    hasQuorum: false,
    mend: shippedRoles,
  },
  {
    name: 'NATS refuses the members when they start',
    cause: (site) => restartAll(site, () => site.setRoles(withoutMembers)),
    alerts: ['SteleNatsLost', 'SteleNoQuorum'],
    step: /Correct .* the credentials/,
    log: ['n1', /has no connection to NATS.*(certificate|credentials|user)/],
    status: /No member answered/,
    hasQuorum: false,
    mend: shippedRoles,
  },
  {
    name: 'the stream is gone, and the members restart',
    cause: async (site) => {
      expect(await site.stele('stream', 'create')).toMatchObject({ code: 0 });
      await site.write(10);
      for (const id of MEMBERS) await expect.poll(() => exists(site.path(`${id}/stele-stream.json`))).toBe(true);
      // A stream that is lost before a member has seen it twice, five seconds apart, can pass for one across a leaf node.
      await sleep(11_000);
      await site.killNats();
      await rm(site.path('data'), { recursive: true });
      await site.startNats();
    },
    alerts: ['SteleStreamMissing'],
    step: /If the stream is gone, run `stele stream create`/,
    log: ['n1', /The stream register_decided is gone/],
    status: /warning: The stream of decisions is gone/,
    hasQuorum: true,
    meanwhile: (site) => restartAll(site),
    mend: (site) => site.stele('stream', 'create'),
  },
];

const OF_MEMBERS: readonly Fault[] = [
  {
    name: 'a member is dead',
    cause: (site) => site.stop('SIGKILL', 'n3'),
    alerts: ONE_GONE,
    step: /start it on its own disk/,
    log: ['n1', /has not heard n3/],
    status: /^n3 +down/m,
    hasQuorum: true,
    mend: (site) => site.start('n3'),
  },
  {
    name: 'the home is frozen',
    cause: async (site) => site.signal('n1', 'SIGSTOP'),
    alerts: ONE_GONE,
    step: /start it on its own disk/,
    log: ['n2', /has not heard n1/],
    status: /^n1 +down/m,
    hasQuorum: true,
    mend: (site) => site.stop('SIGKILL', 'n1').then(() => site.start('n1')),
  },
  {
    name: 'a member is deaf',
    cause: (site) => site.setRoles((roles) => roles.replace(/"_register\.n3\.>"\s+"_register\.@\.>"/, ONLY_SERVICE)),
    alerts: ['SteleMemberCutOff'],
    step: /connected but do not hear each other/,
    log: ['n3', /does not permit this member to subscribe to _register/],
    status: /warning: n3 is up, but cut off/,
    hasQuorum: true,
    mend: shippedRoles,
  },
  {
    name: 'the home is mute',
    cause: (site) => site.setRoles((roles) => roles.replace('"_register.*.*.*.n1"', '')),
    alerts: ['SteleMemberCutOff', 'SteleMemberDown'],
    step: /connected but do not hear each other/,
    log: ['n1', /does not permit this member to publish to _register/],
    status: /warning: n1 is up, but cut off/,
    hasQuorum: true,
    meanwhile: (site) => expect.poll(() => site.page('n1', '/metrics')).toMatch(/^stele_takes_writes\S* 0$/m),
    mend: shippedRoles,
  },
  {
    name: 'an observer outlives a restore',
    cause: async (site) => {
      await site.stele('init', '--learner', '--id', OBSERVER, '--data', site.path(OBSERVER));
      await site.start(OBSERVER);
      await site.untilReady(OBSERVER);
      await site.write(10);
      const backup = site.path('cluster.backup');
      expect(await site.stele('backup', backup, '--member', 'n1')).toMatchObject({ code: 0 });
      await restartAll(site, async () => {
        for (const id of MEMBERS) {
          await rename(site.path(id), site.path(`${id}.old`));
          const flags = ['--id', id, '--members', MEMBERS.join(), '--data', site.path(id)];
          expect(await site.steleOffline('restore', backup, ...flags, '--accept-loss')).toMatchObject({ code: 0 });
        }
      });
    },
    alerts: ['SteleClash', 'SteleNoQuorum', ...NOBODY_HEARD],
    step: /Stop the one that does not belong there/,
    log: [OBSERVER, /takes no requests.*If the members were restored/],
    status: /warning: observer runs on this prefix without a vote/,
    hasQuorum: true,
    meanwhile: async (site) => {
      // One at a time, so that NATS spreads them.
      await site.asWriter(async (registers) => {
        for (let read = 0; read < 50; read += 1) await registers.read(`orders.never-${read}`);
      });
      expect(await site.page(OBSERVER, '/metrics')).not.toMatch(/^stele_requests_total\S* [1-9]/m);
    },
    mend: (site) => site.stop('SIGTERM', OBSERVER).then(() => site.targets.delete(OBSERVER)),
  },
];

const OF_MAJORITIES: readonly Fault[] = [
  {
    name: 'two members are dead',
    cause: (site) => site.stop('SIGKILL', 'n2', 'n3'),
    alerts: ['SteleNoQuorum', 'SteleScrapeFails', ...NOBODY_HEARD],
    step: /Start the members that are down/,
    log: ['n1', /has not heard n2/],
    status: /quorum: no, 1 of 3/,
    hasQuorum: false,
    mend: (site) => site.start('n2', 'n3'),
  },
  {
    name: 'all members are stopped',
    cause: (site) => site.stop('SIGTERM', ...MEMBERS),
    alerts: ['SteleNoMember', 'SteleScrapeFails'],
    step: /Start the members that are down/,
    log: ['n1', /leaving: .*SIGTERM/],
    status: /No member answered/,
    hasQuorum: false,
    mend: (site) => site.start(...MEMBERS),
  },
  {
    name: 'two members have the permission of the third',
    isInCi: true,
    cause: (site) => site.setRoles(withSenderN1),
    alerts: ['SteleNoQuorum', ...NOBODY_HEARD],
    step: /check NATS.*`\/readyz`/,
    log: ['n2', /does not permit this member to publish to _register/],
    status: /quorum: no, 3 of 3 members up, but 2 must hear each other/,
    hasQuorum: false,
    mend: shippedRoles,
  },
  {
    name: 'all members are mute',
    cause: (site) => site.setRoles((roles) => roles.replaceAll(/"_register\.\*\.\*\.\*\.n\d"/g, '')),
    alerts: ['SteleNoQuorum', ...NOBODY_HEARD],
    step: /check NATS.*`\/readyz`/,
    log: ['n1', /does not permit this member to publish to _register/],
    status: /quorum: no, 3 of 3 members up, but 2 must hear each other/,
    hasQuorum: false,
    mend: shippedRoles,
  },
  {
    name: 'all members hear broadcasts, and no answers',
    cause: (site) => site.setRoles((roles) => roles.replaceAll(/"_register\.n\d\.>"/g, ONLY_SERVICE)),
    alerts: ['SteleNoQuorum'],
    step: /check NATS.*`\/readyz`/,
    log: ['n1', /hears n2, but gets no answers from it/],
    status: /No member answered|gets no answers from n2, n3.*quorum: no/s,
    hasQuorum: false,
    mend: shippedRoles,
  },
];

const OF_DISKS: readonly Fault[] = [
  {
    name: 'a disk hangs',
    isInCi: true,
    cause: (site) => site.setDisk('n3', 'hung', true).then(() => site.write(10)),
    alerts: ['SteleDiskHangs'],
    step: /until the disk answers again/,
    log: ['n3', /disk of this member has not answered/],
    status: /^n3 .*its disk has not answered/m,
    hasQuorum: true,
    mend: (site) => site.setDisk('n3', 'hung', false),
  },
  {
    name: 'a disk is full',
    cause: (site) => site.setDisk('n3', 'full', true).then(() => site.write(10)),
    alerts: ONE_GONE,
    step: /Read the end of its log/,
    log: ['n3', /full.*RUNBOOK\.md#the-disk-is-full|RUNBOOK\.md#the-disk-is-full.*full/],
    status: /^n3 +down/m,
    hasQuorum: true,
    mend: (site) => site.setDisk('n3', 'full', false).then(() => site.start('n3')),
  },
  {
    name: 'a store is damaged when its member starts',
    cause: (site) => damageN3(site, BALLAST_STEP),
    alerts: ONE_GONE,
    step: /With exit code 4.*do what the log says/,
    log: ['n3', /STELE_STORE_CORRUPT.*a-store-is-damaged/],
    status: /^n3 +down/m,
    hasQuorum: true,
    mend: (site) => replaceStore(site, 'n3'),
  },
  {
    name: 'an old block is damaged',
    cause: (site) => damageN3(site, BALLAST.registers),
    alerts: ['SteleStoreDamaged'],
    step: /Replace the store/,
    log: ['n3', /a-store-is-damaged.*stele\.sqlite is damaged.*Replace its store now/],
    status: /^n3 +serving .*its store is damaged/m,
    hasQuorum: true,
    meanwhile: (site) => site.stop('SIGTERM', 'n3').then(() => site.start('n3')),
    mend: (site) => replaceStore(site, 'n3'),
  },
];

const OF_SPEED: readonly Fault[] = [
  {
    name: "the home's disk is slow",
    cause: async (site) => {
      await site.setDisk('n1', 'slow', true);
      await site.writeDuring(() =>
        expect.poll(() => site.page('n1', '/metrics')).toMatch(/^stele_takes_writes\S* 0$/m),
      );
    },
    alerts: ['SteleCommitsSlow'],
    rising: /^stele_commit_duration_seconds_bucket.*"n1"/,
    step: /Move other load away from that disk/,
    log: ['n1', /The disk of this member is slow.*a commit takes \d+ ms/],
    status: /^n1 +serving .*its disk is slow.*\nn2 .*takes the writes for n1/m,
    hasQuorum: true,
    mend: (site) => site.setDisk('n1', 'slow', false),
  },
  {
    name: 'clients send more than the members take',
    cause: async (site) => {
      site.extraFlags = ['--setting', 'pendingOperationsMax=20'];
      await restartAll(site);
      await site.untilReady(...MEMBERS);
      await expect.poll(() => site.write(100).then(() => site.logOf('n1'))).toContain('overloaded');
    },
    alerts: ['SteleClientsRefused'],
    rising: /^stele_refused_total.*"busy"/,
    step: /It should pause/,
    log: ['n1', /This member is overloaded\. Requests refused with 429: \d+/],
    status: /^quorum: yes, 3 of 3/m,
    hasQuorum: true,
    // The client has paused already.
    mend: async () => undefined,
  },
];

export const FAULTS: readonly Fault[] = [...OF_NATS, ...OF_MEMBERS, ...OF_MAJORITIES, ...OF_DISKS, ...OF_SPEED];

/** The large registers that are written at once. */
const BALLAST_STEP = 20;

/** Zeroes a sector of n3's first commit, with some large registers after it, and starts n3 again. */
async function damageN3(site: Site, registersAfter: number): Promise<void> {
  await site.write(1, OLD_VALUE);
  for (let left = registersAfter; left > 0; left -= BALLAST_STEP) await site.write(BALLAST_STEP, BALLAST.value);
  const registers = new RegExp(`^stele_registers\\S* ${registersAfter + 1}$`, 'm');
  await expect.poll(() => site.page('n3', '/metrics')).toMatch(registers);
  await site.stop('SIGTERM', 'n3');
  await damageOldBlock(site.path('n3'));
  await site.start('n3');
}

/** Takes the steps of "A disk is lost". */
async function replaceStore(site: Site, id: string): Promise<void> {
  await site.stop('SIGTERM', id);
  await rename(site.path(id), site.path(`${id}.old`));
  expect(await site.stele('init', '--learner', '--id', id, '--data', site.path(id))).toMatchObject({ code: 0 });
  await site.start(id);
  expect(await site.stele('members', 'replace', id)).toMatchObject({ code: 0 });
}
