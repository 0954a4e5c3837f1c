import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type * as Library from '../../src/index.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
let library: typeof Library;
let sources: readonly string[];
beforeAll(async () => {
  world = await startServiceWorld();
  const bundle = await build({
    entryPoints: [join(import.meta.dirname, '../../src/index.ts')],
    platform: 'browser',
    format: 'cjs',
    bundle: true,
    write: false,
    metafile: true,
  });
  sources = Object.keys(bundle.metafile.inputs);
  const module = { exports: {} };
  // What Node has and browsers have not is undefined in there.
  const missing = ['Buffer', 'process', 'global', 'require', 'setImmediate'];
  compileFunction(bundle.outputFiles[0]?.text ?? '', ['module', ...missing])(module);
  library = module.exports as typeof Library;
});
afterAll(() => world.close());

test('the client bundles for a browser, with nothing of Node, of NATS or of members', () => {
  // What is of Node could not have been bundled.
  const foreign = sources.filter(
    (source) =>
      !/^src\/(client|protocol|common\/(contract|nats-libraries|timing))\/|^src\/(common\/)?[\w-]+\.ts$/.test(source),
  );
  expect(foreign).toEqual([expect.stringMatching(/^node_modules\/lru-cache\/dist\/esm\/browser\//)]);
});

test('the bundle writes, reads and watches without anything that only Node has', async () => {
  const registers = library.createRegisters(world.client);
  const watch = registers.watch();
  expect(await registers.write('orders.17', { owner: 'alice' })).toMatchObject({ outcome: 'won' });
  expect(await registers.write('orders.17', 'bob')).toMatchObject({ outcome: 'lost', value: { owner: 'alice' } });
  expect(await registers.read('orders.17')).toEqual({ owner: 'alice' });
  watch.stop();
  const error = await registers.write('orders 17', 1).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({
    message: expect.stringMatching(/base64url \(b3JkZXJzIDE3\) or hex \(6f72646572732031372?/),
  });
  await expect(registers.write('ü'.repeat(200), 1)).rejects.toThrow(/400 bytes long/);
});
