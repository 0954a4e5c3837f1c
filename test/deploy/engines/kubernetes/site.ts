import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ROOT } from '../../../docs/page.ts';
import { Undo } from '../../../support/undo.ts';
import { step } from '../deployed.ts';
import { after, local, quoted } from '../shell.ts';
import { gatherKubernetes, type Supplies } from '../supplies.ts';
import { Clients } from './clients.ts';
import { Cluster } from './cluster/cluster.ts';
import { buildImages, IMAGES } from './cluster/images.ts';
import { Operator } from './operator.ts';

/** A Kubernetes cluster, and those who use it. */
export interface Site {
  readonly cluster: Cluster;
  readonly operator: Operator;
  readonly clients: Clients;
  /** The directory of the operator. */
  readonly home: string;
}

/** Builds the images, and starts a cluster in which nothing is installed yet. */
export async function startSite(work: string, supplies: Supplies, undo: Undo): Promise<Site> {
  const layers = [supplies.programs, await gatherKubernetes(), supplies.docker, supplies.debian];
  const builder = new Undo();
  undo.add(() => builder.all());
  await mkdir(join(work, 'images'));
  const images = await step('build the images', () => buildImages(join(work, 'images'), supplies, builder));
  await builder.all();
  return await siteOn(await step('start the nodes', () => Cluster.start({ work, layers, images }, undo)));
}

export async function siteOn(cluster: Cluster): Promise<Site> {
  const versions = await cluster.field('node/node1', '{..kubeletVersion}, {..containerRuntimeVersion}');
  console.log(`  with Kubernetes ${versions}`);
  const home = join(cluster.work, 'operator');
  await mkdir(home, { recursive: true });
  const clients = await Clients.prepare(cluster, join(home, 'deploy/nats/certificates'));
  return { cluster, operator: new Operator(after(`cd ${quoted(home)}`, cluster.shell)), clients, home };
}

/** Gives the operator the `deploy` of a checkout, changed only in the name of the image. The certificates stay. */
export async function unpackManifests({ home }: Site, from = ROOT, image: string = IMAGES.present): Promise<void> {
  await local(`
    tar -c -C ${quoted(from)} --exclude deploy/nats/certificates deploy | tar -x -C ${quoted(home)}
    sed -i 's|image: stele$|image: ${image}|' ${quoted(home)}/deploy/kubernetes/*.yaml`);
}
