import { readFileSync } from 'node:fs';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { LAST_VERSION } from '../../compatibility/releases/last-release.ts';
import { builtRelease } from '../../compatibility/upgrade/releases.ts';
import { anchorsOf, ROOT, readPage } from '../../docs/page.ts';
import { MAIN } from '../../support/command.ts';
import { need } from '../../support/programs.ts';
import { FAULTS, type Fault, withSenderN1 } from './faults.ts';
import { Monitor } from './monitor.ts';
import { type Kit, MEMBERS, makeKit, OBSERVER, Site } from './site.ts';

/* Real faults check the alerts, the logs and `stele status`. With SIGNALS=all, every fault runs. */
const RUNS_ALL = process.env.SIGNALS === 'all';
const RULES_FILE = join(ROOT, 'deploy/alerts.yml');
const POLLING = { interval: 1_000 };

let kit: Kit;

beforeAll(async () => {
  need('promtool');
  kit = await makeKit(MAIN);
});

/** Waits until a scrape can stand for a cluster that stays healthy. */
async function untilHealthy(site: Site): Promise<void> {
  const trouble = /^stele_(peer_up|quorum)\S* 0$|^stele_stream_missing\S* 1$/m;
  for (const id of MEMBERS) await expect.poll(() => site.page(id, '/metrics')).not.toMatch(trouble);
}

async function monitoredSite(natsServers?: number, rising?: RegExp): Promise<{ site: Site; monitor: Monitor }> {
  const site = await Site.start(kit, natsServers);
  await untilHealthy(site);
  const monitor = new Monitor(site, RULES_FILE, rising);
  await monitor.scrape();
  monitor.hold(2);
  return { site, monitor };
}

/** Waits until every signal tells of a fault. A failure shows all that do not. */
async function expectSignals(fault: Fault, site: Site, monitor: Monitor): Promise<void> {
  const [id, words] = fault.log;
  const signals = async () => {
    const { code, stdout, stderr } = await site.stele('status');
    await monitor.scrape();
    const alerts = monitor.problemWithLasting(fault.alerts);
    return { alerts, log: site.logOf(id), status: stdout + stderr, code, ...(await quorumsOf(site)) };
  };
  // The log is the cheapest to ask, so the wait for the fault is spent on it.
  await expect
    .poll(() => site.logOf(id), { timeout: 15_000 })
    .toMatch(words)
    .catch(() => undefined);
  await expect.poll(signals, POLLING).toEqual({
    alerts: undefined,
    log: expect.stringMatching(words),
    status: expect.stringMatching(fault.status),
    code: fault.hasQuorum ? 0 : 3,
    hasQuorum: fault.hasQuorum,
    disagreeing: [],
  });
}

/** Returns whether the metric of some member shows a quorum, and the members whose `/readyz` contradicts their metric. */
async function quorumsOf(site: Site): Promise<{ hasQuorum: boolean; disagreeing: string[] }> {
  const ask = async (id: string) => {
    const [metrics = '', readiness = ''] = await Promise.all([site.page(id, '/metrics'), site.page(id, '/readyz')]);
    return { id, byMetric: /^stele_quorum\S* 1$/m.test(metrics), byProbe: readiness.includes('[+] quorum') };
  };
  const answers = await Promise.all(MEMBERS.map(ask));
  return {
    hasQuorum: answers.some(({ byMetric }) => byMetric),
    disagreeing: answers.flatMap(({ id, byMetric, byProbe }) => (byMetric === byProbe ? [] : id)),
  };
}

const named = (faults: readonly Fault[]) => faults.map((fault) => [fault.name, fault] as const);
const RUN = FAULTS.filter(({ isInCi }) => isInCi || RUNS_ALL);

test.each(named(RUN))('every signal tells that %s', { timeout: 900_000 }, async (_, fault) => {
  const { site, monitor } = await monitoredSite(1, fault.rising);
  await fault.cause(site);
  await expectSignals(fault, site, monitor);
  if (fault.hasQuorum) await site.write(10);
  if (fault.meanwhile !== undefined) {
    await fault.meanwhile(site);
    await expectSignals(fault, site, monitor);
  }
  for (const [, page = '', anchor] of site.logOf(fault.log[0]).matchAll(/"runbook":"([^"#]+)#([^"]+)"/g)) {
    expect(anchorsOf(page)).toContain(anchor);
  }
  await fault.mend(site);
  await site.untilReady(...MEMBERS);
  await site.write(10);
  await expect.poll(() => monitor.scrape().then(() => monitor.problemWithRecovery()), POLLING).toBeUndefined();
});

test.each(named(FAULTS))('the alert leads to steps that help if %s', (_, { alerts: [alert], step }) => {
  const rules = readFileSync(RULES_FILE, 'utf8');
  const [, anchor] = new RegExp(`alert: ${alert}\\n.*?runbook_url: docs/RUNBOOK\\.md#(\\S+)`, 's').exec(rules) ?? [];
  const entries = readPage('docs/RUNBOOK.md').split(/^### /m);
  const entry = entries.find((text) =>
    text.toLowerCase().replaceAll(',', '').replaceAll(' ', '-').startsWith(`${anchor}\n`),
  );
  expect(entry?.replaceAll(/\s+/g, ' ')).toMatch(step);
});

test.runIf(RUNS_ALL)('a quorum is the same beside members of the last release', { timeout: 900_000 }, async () => {
  const main = join(await builtRelease(LAST_VERSION), 'dist/cli/main.js');
  const site = await Site.start(kit);
  await site.stop('SIGTERM', 'n1', 'n3');
  for (const id of ['n1', 'n3']) site.releases.set(id, main);
  await site.start('n1', 'n3');
  await site.untilReady(...MEMBERS);
  // Long enough for unanswered hellos to count.
  await sleep(2 * DEFAULT_SETTINGS.peerSilentMs);
  const status = async () => (await site.stele('status')).stdout;
  await expect.poll(status, POLLING).toMatch(/^quorum: yes, 3 of 3/m);
  await site.untilReady('n2');
  expect(site.logOf('n2')).not.toContain('no answers');
  await site.setRoles(withSenderN1);
  await expect.poll(status, POLLING).toMatch(/^quorum: no, 3 of 3/m);
  await expect.poll(() => site.page('n2', '/metrics')).toMatch(/^stele_quorum\S* 0$/m);
});

test.runIf(RUNS_ALL)('load and a rolling restart page nobody', { timeout: 900_000 }, async () => {
  const { site, monitor } = await monitoredSite();
  expect(await site.stele('stream', 'create')).toMatchObject({ code: 0 });
  await site.stele('init', '--learner', '--id', OBSERVER, '--data', site.path(OBSERVER));
  await site.start(OBSERVER);
  await site.untilReady(OBSERVER);
  /** Takes a step under load, which then lasts for half a minute. */
  const step = async (action?: Promise<unknown>) => {
    await Promise.all([action, site.write(500)]);
    await monitor.scrape();
    monitor.hold(0.5);
  };
  for (let steps = 0; steps < 12; steps += 1) await step();
  for (const id of [OBSERVER, ...MEMBERS.toReversed()]) {
    await step(site.stop('SIGTERM', id));
    await step(site.start(id));
    await step(site.untilReady(id));
  }
  // The last scrape stands for the rest of the time, so it waits until the member has caught up.
  await expect.poll(async () => (await site.stele('status')).stdout, POLLING).not.toMatch(/warning|does not hear/);
  await expect.poll(() => site.page('n1', '/metrics')).toMatch(/^stele_behind_registers\S* 0$/m);
  for (const id of site.targets.keys()) {
    await expect.poll(() => site.page(id, '/metrics'), { message: id }).toMatch(/^stele_quorum\S* 1$/m);
  }
  await step();
  expect(monitor.problemWithQuiet()).toBeUndefined();
  for (const id of site.targets.keys()) expect(site.logOf(id)).not.toMatch(/no answers|has not answered|is gone/);
});

test.runIf(RUNS_ALL).each([1, 3])(
  'a planned restart of %i NATS servers pages nobody',
  { timeout: 900_000 },
  async (servers) => {
    const { site, monitor } = await monitoredSite(servers);
    await site.untilSucceeds('stream', 'create', '--replicas', `${servers}`);
    await site.write(10);
    await site.untilSucceeds('stream', 'verify');
    const restartUnderLoad = async () => {
      await site.writeDuring(() => site.restartNats(DEFAULT_SETTINGS.peerSilentMs + 3_000));
      await site.write(10);
      await site.untilSucceeds('stream', 'verify');
      await untilHealthy(site);
    };
    expect(await monitor.problemsDuring(restartUnderLoad())).toEqual([]);
  },
);

test.runIf(RUNS_ALL)('stream backup says what helps if most NATS servers are lost', { timeout: 900_000 }, async () => {
  const site = await Site.start(kit, 3);
  await site.untilSucceeds('stream', 'create', '--replicas', '3');
  await site.write(10);
  await site.untilSucceeds('stream', 'verify');
  // No member is left to fill the stream again.
  await site.stop('SIGKILL', ...MEMBERS);
  const [left = 0, ...lost] = site.natsPorts;
  await site.killNats(lost);
  for (const port of lost) await rm(site.path(`data/${port}`), { recursive: true });
  const backUp = async () => {
    const { stdout, stderr } = await site.stele('stream', 'backup', site.path(crypto.randomUUID()));
    return stdout + stderr;
  };
  // The server that is left may lead for some seconds. The first failure must warn, and can take the command's minute.
  let output = '';
  await expect.poll(async () => (output = await backUp()), { ...POLLING, timeout: 150_000 }).not.toContain('saved 10');
  expect(output).toMatch(/majority of its NATS servers.*do not start empty ones/);
  await site.killNats([left]);
  for (const port of lost) await cp(site.path(`data/${left}`), site.path(`data/${port}`), { recursive: true });
  await site.startNats();
  await expect.poll(backUp, POLLING).toContain('saved 10 decisions');
});
