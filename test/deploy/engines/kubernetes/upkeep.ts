import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DEPLOY, OPERATIONS } from '../deployed.ts';
import { until } from '../shell.ts';
import { blocksOf } from './operator.ts';
import type { Site } from './site.ts';

const RESTART = 'sh deploy/kubernetes/restart.sh';
export const IN_TOOLBOX = 'kubectl exec stele-toolbox-0 --';
/** The last command fails if the container ends, as it does when the member starts. */
const STOP_WHILE_STARTING = `
  sh deploy/kubernetes/member.sh start n3
  sh deploy/kubernetes/member.sh stop n3
  kubectl exec stele-3 --container store -- sleep 4`;

/** Lets the CronJob run by its schedule while a member is stopped for a compaction. */
export async function backups({ cluster, operator, clients }: Site): Promise<void> {
  const { run } = operator;
  const address = await cluster.field('pod/stele-toolbox-0', '{.status.podIP}');
  const scrape = `nsenter --net=/run/netns/node1 node --eval "fetch('http://${address}:8224/metrics').then((r) => r.text()).then(console.log)"`;
  const lastSet = async () => Number(/^stele_backup_timestamp_seconds (\d+)$/m.exec(await run(scrape))?.[1]);
  const schedule = (spec: string) =>
    run(`kubectl patch cronjob/stele-backup --patch '{"spec":{"schedule":"${spec}"}}'`);
  const [before, daily] = [await lastSet(), await cluster.field('cronjob/stele-backup', '{.spec.schedule}')];
  assert(before > 0, 'The first start has made no set');
  await clients.undisturbedBy(async () => {
    await run('sh deploy/kubernetes/member.sh stop n3');
    await schedule('* * * * *');
    await operator.isRefused(RESTART, /These members are stopped: n3/);
    await until(run, "kubectl get cronjob/stele-backup --output 'jsonpath={.status.lastScheduleTime}'", /^2/);
    await schedule(daily);
    await until(run, `${IN_TOOLBOX} ls /backups/latest/`, /^decided\.stream\.backup\nn1\.backup\nn2\.backup\n$/);
    assert((await lastSet()) > before, 'The metric has not moved');
    for (let times = 0; times < 3; times += 1) await run(STOP_WHILE_STARTING);
    await operator.paste(blocksOf(OPERATIONS, 'Give space back')[0], 4);
    await operator.untilWhole();
  });
  await run(`
    stele export 'orders.steady.*' --to export.jsonl
    sh deploy/kubernetes/as-admin.sh import export.jsonl
    test -z "$(${IN_TOOLBOX} ls /dev/shm)"`);
}

/** Grows to four members, renews a certificate, makes the mistakes that the scripts guard against, and shrinks. */
export async function resize(site: Site): Promise<void> {
  const { cluster, operator, clients } = site;
  const { run } = operator;
  const [grow = ''] = blocksOf(OPERATIONS, 'Grow or shrink a cluster').slice(-1);
  const [apply = ''] = blocksOf(DEPLOY, 'Apply a change');
  await operator.isRefused(grow, /has no n4\.pem/);
  await addUser(site, 'n4');
  await clients.undisturbedBy(async () => {
    await run(`sh deploy/kubernetes/secrets.sh nats && ${RESTART} nats && sh deploy/kubernetes/secrets.sh`);
    await operator.paste(grow, 15);
    await operator.untilWhole(4);

    // The file still has three replicas. Without its label, stele-4 stays as a member outside the StatefulSet.
    await run(
      'kubectl label pod stele-4 app.kubernetes.io/name-; kubectl apply --filename deploy/kubernetes/stele.yaml',
    );
    await run(`{ ${RESTART} || true; } | grep --max-count 1 ' restarts$'`);
    const pods = "kubectl get statefulset/stele --output 'jsonpath={.status.updatedReplicas} {.status.readyReplicas}'";
    await until(run, pods, /^[1-3] 3$/);
    await until(run, 'stele status', /4 of 4 members up/);
    await run('kubectl delete pod stele-4');
    await until(run, 'stele status || true', /3 of 4 members up/);
    await operator.isRefused(apply, /The cluster has 4 members .* has 3 pods/);
    await run(`${grow}\nsed -i 's/replicas: 3/replicas: 4/' deploy/kubernetes/stele.yaml`);
    await run('stele members home n2; cd deploy/nats; rm certificates/n1.*; sh certificates.sh n1');
    // A wrong setting keeps one pod from getting ready, until the file is applied again.
    await run('kubectl set env statefulset/stele STELE_NATS=tls://nowhere; kubectl delete pod stele-4');
    const restarted = (await operator.paste(apply, 15)).match(/^\S+(?= restarts$)/gm);
    assert.equal(restarted?.at(-1), 'stele-2');
    await run(
      'kubectl exec stele-1 --container member -- cat /certificates/user.pem | cmp - deploy/nats/certificates/n1.pem',
    );

    await run('stele members remove n4');
    await operator.isRefused(RESTART, /The cluster has 3 members .* has 4 pods/);
    // The volume still has the store that was removed.
    await run(grow);
    await operator.paste(grow.replace('4', '3'), 8);
    await run("sed -i 's/replicas: 4/replicas: 3/' deploy/kubernetes/stele.yaml");
    await operator.untilWhole();
  });
  await until(cluster.shell, 'kubectl get pvc/data-stele-4 pod/stele-4 --ignore-not-found', /^$/);
}

/** Gives a new member a certificate and a user, as docs/SECURITY.md says. */
async function addUser({ operator, home }: Site, id: string): Promise<void> {
  const file = join(home, 'deploy/nats/roles.conf');
  const ofN3 = /^ {4}\{\n +user: "CN=n3".*?^ {4}\}\n/ms;
  await writeFile(
    file,
    (await readFile(file, 'utf8')).replace(ofN3, (user) => user + user.replaceAll('n3', id)),
  );
  await operator.run(`cd deploy/nats; sh certificates.sh ${id}`);
}

/** Drains the node that has the toolbox, a member and a NATS server. */
export async function drain({ cluster, operator, clients }: Site): Promise<void> {
  const { run } = operator;
  const node = await cluster.field('pod/stele-toolbox-0', '{.spec.nodeName}');
  for (const block of blocksOf(OPERATIONS, 'Back up and restore')) await run(block);
  await clients.undisturbedBy(async () => {
    await run(`kubectl drain ${node} --timeout 3m`);
    await run(`kubectl uncordon ${node}`);
    await operator.untilWhole();
  });
  await run('stele verify n1.backup; stele verify /backups/latest/n2.backup');
}
