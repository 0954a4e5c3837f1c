import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { startScript } from '../cli/support.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { createProject } from './project.ts';

/** A member in a worker thread, which drains before the thread is ended. */
const MEMBER = `
import { connect } from 'nats';
import { createNode, initStore } from 'stele/node';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';

if (isMainThread) {
  const worker = new Worker(process.argv[1], { workerData: process.argv.slice(2) });
  worker.once('message', async (said) => {
    await worker.terminate();
    console.log(said);
  });
} else {
  void run(...workerData);
}

async function run(url, dataDir) {
  const nats = await connect({ servers: url });
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const node = await createNode({ nats, dataDir });
  const { data } = await nats.request('$SRV.INFO.register');
  await node.drain();
  await nats.close();
  parentPort.postMessage(JSON.parse(new TextDecoder().decode(data)).version);
}
`;

const IMPORTS = "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);";

test.each([
  ['CommonJS', { format: 'cjs', outfile: 'dist/bundle.cjs' }],
  ['ES', { format: 'esm', outfile: 'dist/bundle.mjs', banner: { js: IMPORTS } }],
] as const)(
  'a member runs in a bundle of %s modules and in a worker, and gives the version of stele for its own',
  async (_, options) => {
    const project = await createProject();
    onTestFinished(() => project.remove());
    const nats = await startNatsServer();
    onTestFinished(() => nats.stop());
    await project.write('member.js', MEMBER);
    await project.write('package.json', JSON.stringify({ name: 'application', version: '7.7.7', type: 'module' }));
    const outfile = join(project.directory, options.outfile);
    const { directory } = project;
    await build({
      ...options,
      outfile,
      absWorkingDir: directory,
      entryPoints: ['member.js'],
      bundle: true,
      platform: 'node',
      logLevel: 'error',
    });
    const { stdout, stderr, code } = await startScript(outfile, [nats.url, join(directory, 'data')]).ended;
    const { version } = (await import('../../package.json', { with: { type: 'json' } })).default;
    expect({ stdout, stderr, code }).toEqual({ stdout: `${version}\n`, stderr: '', code: 0 });
  },
);
