import assert from 'node:assert/strict';
import { acceptingLoss } from '../../../docs/commands.ts';
import { readPage } from '../../../docs/page.ts';
import { DEPLOY, RUNBOOK } from '../deployed.ts';
import { quoted, until } from '../shell.ts';
import { blocksOf } from './operator.ts';
import type { Site } from './site.ts';
import { IN_TOOLBOX } from './upkeep.ts';

const BACK_UP = 'sh deploy/kubernetes/back-up.sh';

/** Empties the volumes of running members, and waits until they have noticed. */
async function wipe({ cluster, operator }: Site, ids: readonly string[]): Promise<void> {
  const volumes = await Promise.all(ids.map((id) => cluster.volumeOf(`data-stele-${id.slice(1)}`)));
  await cluster.shell(`find ${volumes.map(quoted).join(' ')} -maxdepth 1 -type f -delete`);
  for (const id of ids) {
    const exits = `kubectl get pod/stele-${id.slice(1)} --output 'jsonpath={.status.containerStatuses..exitCode}'`;
    await until(operator.run, exits, /[14]/);
  }
}

/** Follows "A disk is lost" for a member. */
async function replaceStore({ operator }: Site, id: string, flags = ''): Promise<void> {
  const [newStore = '', vote = ''] = blocksOf(RUNBOOK, 'A disk is lost').map((block) => block.replace('n3', id).trim());
  await operator.paste(`${newStore} ${flags}`, 15);
  await operator.run(vote);
  await operator.untilWhole();
  assert.match(await operator.run(`${newStore} ${flags}`), /nothing was changed/);
}

/** Loses the store of one member, and then the volume of another. */
export async function disk(site: Site): Promise<void> {
  const { cluster, operator, clients } = site;
  await clients.undisturbedBy(async () => {
    await wipe(site, ['n3']);
    // A new pod waits for a store, which only a new cluster may get from init.sh.
    await operator.run('kubectl delete pod stele-3');
    await until(operator.run, 'kubectl logs stele-3 --container store', /There is no store on this disk/);
    await operator.isRefused(blocksOf(DEPLOY, 'Kubernetes')[1], /This cluster has served/);
    await operator.isRefused('sh deploy/kubernetes/restart.sh', /stele-3 has no store/);
    await replaceStore(site, 'n3');

    const failed = await cluster.volumeOf('data-stele-1');
    await wipe(site, ['n1']);
    await replaceStore(site, 'n1', '--new-volume');
    assert.notEqual(await cluster.volumeOf('data-stele-1'), failed);
    await cluster.shell(`test -d ${quoted(failed)}`);
  });
}

/** Cuts the power of the node that has the toolbox, the home and a NATS server. */
export async function node(site: Site): Promise<void> {
  const { cluster, operator, clients } = site;
  const dead = await cluster.field('pod/stele-toolbox-0', '{.spec.nodeName}');
  const pod = await cluster.field(
    `pods -l app.kubernetes.io/name=stele --field-selector spec.nodeName=${dead}`,
    '{.items[0].metadata.name}',
  );
  const id = pod.replace('stele-', 'n');
  const forget = blocksOf(RUNBOOK, 'A node is lost')[0]?.replace('node3', dead);
  await operator.run(`stele members home ${id} || [ $? = 2 ]`);
  await operator.isRefused(forget, /is ready, so nothing was changed/);
  // The writer may be connected to the dead server, so its writes can fail until it has noticed.
  await clients.writeDuring(async () => {
    await cluster.cutPower(dead);
    await operator.run(`kubectl wait node/${dead} --for condition=Ready=Unknown --timeout 3m`);
  });
  await clients.undisturbedBy(async () => {
    const [status = 'false'] = /(?<=`)kubectl exec stele-1 -- stele status[^`]*/.exec(readPage(RUNBOOK)) ?? [];
    assert.match(await operator.run(status.replaceAll('1', id === 'n1' ? '2' : '1')), /quorum: yes, 2 of 3/);
    await operator.isRefused(`sh deploy/kubernetes/new-store.sh ${id}`, /a-node-is-lost/);
    await operator.paste(forget, 2);
    await replaceStore(site, id);
    await operator.run(BACK_UP);
  });
}

/** Restores twice: from the last member, a set and the stream, and then from a set alone. */
export async function restore(site: Site): Promise<void> {
  const { operator, clients } = site;
  const { run } = operator;
  const [ofMember = '', ofStream = '', make = '', wait = '', compare = ''] = blocksOf(RUNBOOK, 'Most members are lost');
  await clients.undisturbedBy(() => operator.isRefused(acceptingLoss(make), /serves, so nothing was changed/));
  await until(run, 'stele stream repair');
  await wipe(site, ['n1', 'n2']);
  await operator.isRefused('sh deploy/kubernetes/new-store.sh n1', /Too few other members serve/);
  await run(ofMember + ofStream);
  await operator.paste(acceptingLoss(make), 30);
  assert.match(await run(wait + compare), /^whole: /m);
  await clients.check();
  await clients.undisturbedBy(async () => assert.match(await run(acceptingLoss(make)), /already serves/));

  await run(BACK_UP);
  await wipe(site, ['n1', 'n2', 'n3']);
  await run('kubectl delete pod stele-1 stele-2 stele-3');
  await operator.isRefused(blocksOf(DEPLOY, 'Kubernetes')[1], /The toolbox has backups/);
  // The backups of the first cluster are still in the toolbox.
  await operator.isRefused(make, /No member or volume was changed/);
  await run(`${IN_TOOLBOX} sh -c 'mkdir first; mv *.backup first'`);
  assert.match(await operator.paste(make, 30), /Restoring from:\n\/backups\/\d+-/);
  assert.match(await run(wait + compare), /^whole: /m);
  await operator.untilWhole();
}

/** Damages a different register in each store, so that only the stores together have them all. */
export async function salvage({ cluster, operator, clients }: Site): Promise<void> {
  const { run } = operator;
  const [copy, save = '', install = ''] = blocksOf(RUNBOOK, 'Every store is damaged');
  await clients.undisturbedBy(() => operator.untilWhole());
  const all = (await run("stele list 'orders.steady.*'")).match(/orders\.steady\.[\w-]+/g) ?? [];
  // Neighbours share a block in restored stores. No store would have that block intact.
  const names = [all[0], all[all.length >> 1], all.at(-1)];
  await run('sh deploy/kubernetes/member.sh stop n1 n2 n3');
  for (const [at, name] of names.entries()) {
    await cluster.shell(`
      cd ${quoted(await cluster.volumeOf(`data-stele-${at + 1}`))}
      offsets=$(grep -aboF '"${name}"' stele.sqlite | cut -d: -f1)
      for at in $offsets; do dd if=/dev/zero of=stele.sqlite bs=1 seek=$at count=8 conv=notrunc; done`);
  }
  await run(`sh deploy/kubernetes/member.sh start n1 n2 n3; ${IN_TOOLBOX} mkdir -p saved/n1 old-n2/stale`);
  await operator.paste(copy, 12);
  await operator.isRefused(install, /Nothing was changed/);
  assert.match(await run(acceptingLoss(save)), /(is damaged.*){3}/s);
  await operator.paste(install, 15);
  await operator.untilWhole();
  await clients.undisturbedBy(async () => assert.match(await run(install), /already serves/));
  const exposed = await run('kubectl exec stele-1 --container member -- find /data -maxdepth 1 -type f -perm /077');
  assert.equal(exposed, '');
}
