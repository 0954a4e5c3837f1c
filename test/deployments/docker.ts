import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../docs/page.ts';
import type { Undo } from '../support/undo.ts';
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
  const { docker, programs, debian, node24, installed } = supplies;
  const firstStage = join(work, 'first-stage');
  await local(`mkdir ${quoted(firstStage)}; cp -a ${quoted(installed)} ${quoted(firstStage)}/app`);
  const readable = [programs, debian, node24, realpathSync(join(ROOT, 'node_modules'))];
  const sandbox = await startSandbox({ work, layers: [programs, docker, debian], readable }, undo);
  const shell = after(`cd ${quoted(work)}`, sandbox);
  await shell('dockerd --data-root "$PWD/docker" >dockerd.log 2>&1 &');
  await until(shell, 'docker info || { tail dockerd.log; false; }');
  await shell(`
    tar -c -C ${quoted(debian)} . | docker import - debian
    printf '%s\\n' 'FROM debian' 'COPY . /opt/node' 'RUN ln -s /opt/node/bin/node /usr/local/bin' |
      docker build --tag node:24-bookworm-slim --file - ${quoted(node24)}
    printf '%s\\n' 'FROM debian' 'COPY nats-server /usr/local/bin' 'ENTRYPOINT ["nats-server"]' |
      docker build --tag nats:2.15 --file - ${quoted(programs)}/usr/local/bin`);
  return { shell, firstStage };
}
