import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters, type Registers } from '../../src/index.ts';
import { claim } from '../../src/recipes/index.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { temporaryDirectory } from '../support/host.ts';
import { PATIENT } from '../support/patient.ts';
import { need, type Program } from '../support/programs.ts';

const execute = promisify(execFile);
const EXAMPLES = join(import.meta.dirname, '../../examples');

let cluster: Cluster;
let registers: Registers;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
  registers = createRegisters(cluster.connection, PATIENT);
});
afterAll(() => cluster?.stop());

interface Language {
  readonly needs: readonly Program[];
  readonly compile: readonly string[];
}

const LANGUAGES: Record<string, Language> = {
  go: {
    needs: ['go', '/usr/share/gocode/src/github.com/nats-io/nats.go/nats.go'],
    compile: ['go', 'build', join(EXAMPLES, 'go/claim.go')],
  },
  c: {
    needs: ['cc', '/usr/include/nats/nats.h'],
    compile: ['cc', '-Wall', '-Wextra', '-Werror', '-o', 'claim', join(EXAMPLES, 'c/claim.c'), '-lnats'],
  },
  python: {
    needs: ['python3'],
    // There is nothing to compile: it runs as it is.
    compile: ['cp', join(EXAMPLES, 'python/claim.py'), 'claim'],
  },
};

async function run([command = '', ...args]: readonly string[], cwd: string): Promise<string> {
  const env = { ...process.env, STELE_NATS: cluster.url, GO111MODULE: 'off', GOPATH: '/usr/share/gocode' };
  return (await execute(command, args, { cwd, env, maxBuffer: 100_000_000 })).stdout;
}

test.for(Object.entries(LANGUAGES))('%s and Node agree on who has which name', async ([owner, language]) => {
  need(...language.needs);
  const directory = await temporaryDirectory();
  await run(language.compile, directory);
  const names = Array.from({ length: 30 }, (_, index) => `${owner}.${index}`);
  const claimAll = (some: string[]) => Promise.all(some.map((name) => claim(registers, name, 'node')));

  const before = await claimAll(names.slice(0, 10));
  const [printed, meanwhile] = await Promise.all([
    run([join(directory, 'claim'), owner, ...names], directory),
    claimAll(names.slice(10, 20)),
  ]);
  const after = await claimAll(names.slice(20));

  const owners = [...before, ...meanwhile, ...after].map((one) => one.owner);
  expect(printed.trimEnd().split('\n')).toEqual(names.map((name, index) => `${name} ${owners[index]}`));
  expect([owners[0], owners.at(-1)]).toEqual(['node', owner]);
});
