import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { LAST_RELEASE } from '../../../compatibility/releases/last-release.ts';
import { extract } from '../../../compatibility/upgrade/release.ts';
import { ROOT } from '../../../docs/page.ts';
import { DEPLOY } from '../deployed.ts';
import { until } from '../shell.ts';
import { SPARE_NODE } from './cluster/cluster.ts';
import { IMAGES } from './cluster/images.ts';
import { blocksOf } from './operator.ts';
import { type Site, unpackManifests } from './site.ts';

/** Installs the last release by its own manual, upgrades it under load, and deletes it again. */
export async function upgrade(site: Site): Promise<void> {
  const { cluster, operator, clients } = site;
  const released = join(cluster.work, 'released');
  await mkdir(released, { recursive: true });
  await extract(LAST_RELEASE, released, ['deploy', DEPLOY]);
  await unpackManifests(site, released, IMAGES.released);
  const [servers = '', members = ''] = blocksOf(relative(ROOT, join(released, DEPLOY)), 'Kubernetes');
  await operator.run(servers);
  await operator.run(members);
  const status = 'kubectl exec stele-toolbox-0 -- stele status';
  await until(operator.run, status, /3 of 3 members up/);
  await operator.run('kubectl wait --for condition=Ready pods --selector app.kubernetes.io/name=stele --timeout 3m');

  await unpackManifests(site);
  await clients.undisturbedBy(async () => {
    const said = await operator.run(blocksOf(DEPLOY, 'Apply a change')[0] ?? '');
    assert.deepEqual(said.match(/^\S+(?= restarts$)/gm), ['stele-3', 'stele-2', 'stele-1']);
    await until(operator.run, status, /3 of 3 members up/);
  });
  const images = await cluster.field('pods --selector app.kubernetes.io/name=stele', '{..spec.containers[0].image}');
  assert.equal(images, Array(3).fill(IMAGES.present).join(' '));
  await operator.run('sh deploy/kubernetes/back-up.sh');
  await clients.check();
  clients.forget();
  await operator.run(`
    kubectl delete --filename deploy/kubernetes,deploy/nats/kubernetes.yaml --cascade=foreground --ignore-not-found
    kubectl delete pvc,secrets --all; kubectl delete configmap nats; rm -r deploy`);
}

/** Installs a new cluster on three nodes, with a stream. The fourth node stays free. */
export async function start(site: Site): Promise<void> {
  const { operator, clients } = site;
  await unpackManifests(site);
  await operator.run(`kubectl cordon ${SPARE_NODE}`);
  const [servers = '', members = ''] = blocksOf(DEPLOY, 'Kubernetes');
  await operator.paste(servers, 2);
  assert.match(await operator.paste(members, 20), /quorum: yes, 3 of 3 members up.*has verified backups of 2/s);
  await operator.run(`kubectl uncordon ${SPARE_NODE}`);
  await operator.untilWhole();
  await until(operator.run, 'stele stream create');
  await clients.undisturbedBy(() => operator.run(servers + members));
}
