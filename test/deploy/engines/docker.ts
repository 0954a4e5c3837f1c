import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../docs/page.ts';
import type { Undo } from '../../support/undo.ts';
import { startSandbox } from './sandbox.ts';
import { after, local, quoted, type Shell, until } from './shell.ts';
import type { Supplies } from './supplies.ts';

/** A Docker engine, and the shell from which it is used. */
export interface Docker {
  readonly shell: Shell;
  /** In a sandbox, the directory that replaces the first stage of the Dockerfile, which needs the network. */
  readonly firstStage?: string;
}

/** Returns the Docker that this machine uses, if it has one with Compose. */
export async function findDocker(): Promise<Docker | undefined> {
  return await local('docker compose version; docker info').then(
    () => ({ shell: local }),
    () => undefined,
  );
}

/** Starts Debian's Docker in a sandbox. It can pull no image, so Debian 12 stands in for the base images. */
export async function startDocker(work: string, supplies: Supplies, undo: Undo): Promise<Docker> {
  const { docker, programs, debian, installed } = supplies;
  const firstStage = join(work, 'first-stage');
  await local(`mkdir ${quoted(firstStage)}; cp -a ${quoted(installed)} ${quoted(firstStage)}/app`);
  const readable = [programs, debian, realpathSync(join(ROOT, 'node_modules'))];
  const sandbox = await startSandbox({ work, layers: [programs, docker, debian], readable }, undo);
  const shell = after(`cd ${quoted(work)}`, sandbox);
  await shell('dockerd --data-root "$PWD/docker" >dockerd.log 2>&1 &');
  await until(shell, 'docker info || { tail dockerd.log; false; }');
  await shell(`
    mkdir -p usr/local/bin
    cp ${quoted(programs)}/usr/local/bin/{node,nats-server} usr/local/bin
    tar -c --exclude ./usr/share --exclude ./var/lib/apt --exclude ./var/cache -C ${quoted(debian)} . -C "$PWD" usr/local/*/* |
      docker import - node:26-bookworm-slim
    printf '%s\\n' 'FROM node:26-bookworm-slim' 'ENTRYPOINT ["nats-server"]' | docker build --tag nats:2.15 -`);
  return { shell, firstStage };
}
