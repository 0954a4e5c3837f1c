import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { ROOT, readPage } from '../../docs/page.ts';
import type { Undo } from '../../support/undo.ts';
import { blockOf, DEPLOY, type Deployed, OPERATIONS, step } from './deployed.ts';
import type { Docker } from './docker.ts';
import { after, local, quoted, type Shell, until } from './shell.ts';

/** The name of the project and of its image, which leaves those of a real installation alone. */
const NAME = `stele-deployments-${process.pid}`;

/** Starts docker-compose.yml as docs/DEPLOY.md says, in a copy of the repository. */
export async function deployWithCompose(work: string, docker: Docker, undo: Undo): Promise<Deployed> {
  const { firstStage } = docker;
  const copy = join(work, NAME);
  await local(`
    mkdir ${quoted(copy)}; cd ${quoted(ROOT)}
    git ls-files -z --cached --others --exclude-standard | tar -c --null -T - | tar -x -C ${quoted(copy)}
    ln -s "$(realpath node_modules)" ${quoted(copy)}`);
  await writeFile(join(copy, 'docker-compose.override.yml'), overrideFor(firstStage));
  const shell = after(`cd ${quoted(copy)}; export COMPOSE_PROJECT_NAME=${NAME}`, docker.shell);
  undo.add(() => shell(`docker compose --profile clients down --volumes --timeout 1; docker image rm --force ${NAME}`));
  undo.add(() => shell('docker compose logs >../compose.log'));
  const versions = await shell('docker version --format "Docker {{.Server.Version}}"; docker compose version');
  console.log(`  with ${versions.trim().replaceAll('\n', ', ')}`);
  await step('The image', async () => {
    const build = firstStage === undefined ? 'build' : `build --build-context build=${quoted(firstStage)}`;
    const commands = blockOf(DEPLOY, 'The image').replaceAll('stele', NAME).replace('build', build);
    assert.match(await shell(commands), /Usage: stele/);
  });
  await step('Compose', async () => assert.match(await shell(blockOf(DEPLOY, 'Compose')), /^won: orders\.17/m));
  return deployedIn(shell, firstStage !== undefined);
}

function overrideFor(firstStage: string | undefined): string {
  const { services } = parse(readPage('docker-compose.yml'), { merge: true });
  const build = firstStage && { additional_contexts: { build: firstStage } };
  const built = Object.keys(services).filter((name) => 'build' in services[name]);
  return stringify({ services: Object.fromEntries(built.map((name) => [name, { image: NAME, build }])) });
}

function deployedIn(shell: Shell, isInSandbox: boolean): Deployed {
  const pidOf = (id: string) => `docker inspect --format '{{.State.Pid}}' ${NAME}-${id}-1`;
  return {
    name: 'Compose',
    operator: shell,
    writer: after('stele() { docker compose run --rm -T writer "$@"; }', shell),
    runFor: (_, commands) => shell(commands),
    // Another engine may run its containers on another machine.
    crash: isInSandbox ? (id) => shell(`kill -9 "$(${pidOf(id)})"`) : undefined,
    loseDisk: (id) =>
      shell(`docker compose rm --stop --force ${id}; docker volume rm ${NAME}_${id}; docker compose up --detach ${id}`),
    inStore: (id, commands) =>
      shell(`docker compose run --rm --workdir /data --entrypoint sh ${id} -ec ${quoted(commands)}`),
    // Each restart clears the exit code, so a poll can miss it.
    untilRefused: (id) => until(shell, `timeout 120 docker wait ${NAME}-${id}-1`, /^4$/m),
    ownSteps: ({ write, untilWhole }) => ({
      async 'writes go on without a member and a NATS server'() {
        await shell('docker compose kill n1 nats-1');
        await write();
        await shell('docker compose up --detach --wait');
        await untilWhole();
      },
      async 'Scheduled backups'() {
        const backUp = blockOf(OPERATIONS, 'Scheduled backups', 2);
        await shell('docker compose stop n2');
        assert.match(await shell(backUp), /has verified backups of 2 members/);
        await shell('docker compose up --detach --wait');
        await untilWhole();
      },
      async 'Restart without a pause'() {
        await shell(blockOf(DEPLOY, 'Restart without a pause'));
        assert.match(await shell('npm run rolling-restart'), /Problems: 0\./);
        await untilWhole();
      },
    }),
  };
}
