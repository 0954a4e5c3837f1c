import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { LAST_RELEASE } from '../../../../compatibility/releases/last-release.ts';
import { compile, extract } from '../../../../compatibility/upgrade/release.ts';
import { ROOT } from '../../../../docs/page.ts';
import type { Undo } from '../../../../support/undo.ts';
import { startDocker } from '../../docker.ts';
import { local, quoted } from '../../shell.ts';
import type { Supplies } from '../../supplies.ts';

/** Kubernetes always pulls the tag `latest`, so each image has another. */
export const IMAGES = { present: 'localhost/stele:present', released: 'localhost/stele:released' } as const;

/**
 * Builds the images of this code and of the last release, each from its Dockerfile, and those of NATS and of a pod's
 * sandbox. Both builds have the Node and the packages of this checkout.
 * @returns the archive of them all.
 */
export async function buildImages(work: string, supplies: Supplies, undo: Undo): Promise<string> {
  const released = join(work, 'released');
  await mkdir(join(released, 'app'), { recursive: true });
  await extract(LAST_RELEASE, join(released, 'app'), ['src', 'deploy', 'package.json', 'LICENSE', 'Dockerfile']);
  await compile(join(released, 'app'));
  await local(`
    cd ${quoted(work)}
    chmod +x released/app/dist/cli/main.js
    cp -a ${quoted(supplies.installed)}/node_modules released/app
    mkdir context; cp ${quoted(join(ROOT, 'Dockerfile'))} context
    mkdir alpine; cp ${quoted(supplies.busybox)} alpine/wget`);
  const { shell, firstStage = '' } = await startDocker(work, supplies, undo);
  await shell(`
    docker build --tag ${IMAGES.present} --build-context build=${quoted(firstStage)} context
    cp released/app/Dockerfile context
    docker tag node:26-bookworm-slim "$(sed -n 's/^FROM \\(.*-slim\\)$/\\1/p' context/Dockerfile)"
    docker build --tag ${IMAGES.released} --build-context build=released context
    printf '%s\\n' 'FROM node:26-bookworm-slim' 'USER 65535' 'ENTRYPOINT ["sleep", "infinity"]' | docker build --tag localhost/pause:1 -
    printf '%s\\n' 'FROM nats:2.15' 'COPY wget /usr/bin/' | docker build --tag nats:2.15-alpine --file - alpine
    docker save --output images.tar ${IMAGES.present} ${IMAGES.released} nats:2.15 nats:2.15-alpine localhost/pause:1`);
  return join(work, 'images.tar');
}
