import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startNatsServer } from '../support/nats-server.ts';

/*
 * `npm run installs`: installs the package, as it was built last, with each package manager, and runs a member and a client there.
 * It takes some minutes, and fetches the package managers and all dependencies.
 */
const ROOT = join(import.meta.dirname, '../..');
const YARN_4 = 'npx --yes --package @yarnpkg/cli-dist@4 yarn';

interface Manager {
  readonly add: string;
  readonly run?: string;
  /** The NATS library, if it is not `nats`. */
  readonly library?: string;
  /** The text of `.yarnrc.yml`. */
  readonly settings?: string;
}

const MANAGERS: Readonly<Record<string, Manager>> = {
  npm: { add: 'npm install ./stele.tgz' },
  'npm, from a git URL': { add: `npm install git+file://${ROOT} nats` },
  'npm, without a compiler': {
    add: 'npm install --omit=optional ./stele.tgz @nats-io/transport-node',
    run: `${ROOT}/scripts/with-newest.sh node member.mjs`,
    library: '@nats-io/transport-node',
  },
  pnpm: { add: 'npx --yes pnpm@latest add --allow-build=sqlite3 ./stele.tgz nats' },
  'yarn 1': { add: 'npx --yes yarn@1 add ./stele.tgz nats' },
  'yarn 4': {
    add: `${YARN_4} add stele@file:./stele.tgz nats && YARN_ENABLE_SCRIPTS=1 ${YARN_4} rebuild sqlite3`,
    settings: 'nodeLinker: node-modules\n',
  },
  "yarn 4 with Plug'n'Play": {
    add: `YARN_ENABLE_SCRIPTS=1 ${YARN_4} add stele@file:./stele.tgz nats`,
    run: `${YARN_4} node member.mjs`,
    settings: 'nodeLinker: pnp\n',
  },
};

const memberOn = (library: string) => `
import { connect } from '${library}';
import { createRegisters } from 'stele';
import { createNode, initStore } from 'stele/node';

const nats = await connect({ servers: process.env.STELE_NATS });
await initStore({ dataDir: 'data', member: 'n1', members: ['n1'] });
const node = await createNode({ nats, dataDir: 'data' });
console.log((await createRegisters(nats).write('a', 'b')).outcome);
await node.drain();
await nats.close();
`;

const directory = mkdtempSync(join(tmpdir(), 'stele-installs-'));
const nats = await startNatsServer();
const env = { ...process.env, STELE_NATS: nats.url };
const run = (command: string, cwd: string) => spawnSync('sh', ['-c', command], { cwd, env, encoding: 'utf8' });
try {
  run(`npm pack --ignore-scripts --pack-destination ${directory}`, ROOT);
  const [tarball = ''] = readdirSync(directory);
  for (const [name, { add, run: start = 'node member.mjs', library = 'nats', settings }] of Object.entries(MANAGERS)) {
    const project = mkdtempSync(join(directory, 'project-'));
    cpSync(join(directory, tarball), join(project, 'stele.tgz'));
    writeFileSync(join(project, 'package.json'), '{ "name": "project", "version": "1.0.0" }');
    writeFileSync(join(project, 'member.mjs'), memberOn(library));
    if (settings !== undefined) {
      writeFileSync(join(project, '.yarnrc.yml'), settings);
      // Or it takes a project further up for its own.
      writeFileSync(join(project, 'yarn.lock'), '');
    }
    const installed = run(add, project);
    const served = run(start, project);
    const works = served.stdout === 'won\n';
    console.log(`${name}: ${works ? 'works' : `FAILS\n${installed.stdout}${installed.stderr}${served.stderr}`}`);
    if (!works) process.exitCode = 1;
  }
} finally {
  await nats.stop();
  rmSync(directory, { recursive: true });
}
