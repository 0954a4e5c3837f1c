import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import ts from 'typescript';
import { expect } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { Cell, UniqueKeys } from '../../../src/recipes/index.ts';
import { type Running, startScript } from '../../cli/support.ts';
import { readPage } from '../../docs/page.ts';
import { Dice } from '../../faults/simulation/dice.ts';
import { createProject } from '../../package/project.ts';
import { startCluster } from '../../support/cluster.ts';
import { longTest } from '../../support/long.ts';
import { PATIENT } from '../../support/patient.ts';
import { undo } from '../../support/undo.ts';

const ROUNDS = 6;
const PROCESSES = 2;
const LINES = 500;
const ACCOUNTS = ['a', 'b', 'c', 'd'];
const POOL = [0, 1, 2, 3, 4, 5];

const linesOf = (line: (index: number) => string) =>
  Array.from({ length: LINES }, (_, index) => `${line(index)}\n`).join('');

longTest(
  'the programs of the packed package survive kill -9 of services and members',
  { timeout: 600_000 },
  async () => {
    const [cluster, project] = await Promise.all([startCluster(), createProject()]);
    undo.add(() => Promise.all([cluster.stop(), project.remove()]));
    for (const name of ['live-config', 'sign-up']) {
      const compilerOptions = { target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.ES2022 };
      await project.write(
        `${name}.js`,
        ts.transpileModule(readPage(`examples/${name}.ts`), { compilerOptions }).outputText,
      );
    }
    const started: Running[] = [];
    const start = (name: string, input = '') => {
      const running = startScript(join(project.directory, `${name}.js`), [], { STELE_NATS: cluster.url });
      undo.add(() => running.process.kill('SIGKILL'));
      running.process.stdin?.write(input);
      started.push(running);
      return running;
    };
    await cluster.ready();
    const dice = new Dice(1);
    const follower = start('live-config');

    for (let round = 0; round < ROUNDS; round += 1) {
      const services = Array.from({ length: PROCESSES }, (_, at) => [
        start(
          'live-config',
          linesOf((index) => String((round * PROCESSES + at) * LINES + index)),
        ),
        start(
          'sign-up',
          linesOf(() => `${dice.pick(ACCOUNTS)} ${dice.pick(POOL)} ${dice.pick(POOL)}@x`),
        ),
      ]).flat();
      await Promise.all(services.map((service) => service.untilPrinted(/saved|has|taken/)));
      // Every other round takes the majority away.
      const members = dice.shuffle(cluster.members).slice(0, 1 + (round % 2));
      const killService = (service: Running) => sleep(dice.below(1_500)).then(() => service.process.kill('SIGKILL'));
      await Promise.all([...services.map(killService), sleep(500).then(() => Promise.all(members.map(cluster.kill)))]);
      for (const service of services) expect(await service.ended).toMatchObject({ signal: 'SIGKILL', stderr: '' });
      for (const member of members) cluster.start(member);
      await cluster.ready();
    }

    const registers = createRegisters(cluster.connection, PATIENT);
    const limits = new Cell<{ rate: number; burst: number }>(registers, 'config.limits');
    await limits.set({ rate: -1, burst: 10 });
    const { version } = await limits.get();
    await follower.untilPrinted(new RegExp(`version ${version}: rate -1,`));
    const rates = [100];
    for await (const { value } of registers.readMany(
      Array.from({ length: version }, (_, at) => `config.limits.${at + 1}`),
    ))
      rates.push(Object(value).rate);
    const printed = started.map((running) => running.printed()).join('\n');
    const saved = Array.from(printed.matchAll(/saved rate (\d+)\n/g), ([, rate]) => Number(rate));
    expect(saved.filter((rate) => rates.indexOf(rate, 1) === -1)).toEqual([]);
    expect(new Set(rates.slice(1)).size).toBe(version);
    for (const [, number, rate] of printed.matchAll(/version (\d+): rate (\d+),/g))
      expect(rates[Number(number)]).toBe(Number(rate));

    const users = new UniqueKeys(registers, 'accounts');
    const [names, addresses] = [POOL.map((name) => `name:${name}`), POOL.map((name) => `email:${name}@x`)];
    const ownersOf = async (keys: string[]) =>
      (await Promise.all(keys.map((key) => users.ownerOf(key)))).filter(Boolean).sort();
    // A write of a killed process may still arrive. Taking each free key rules that out, and shows that none is stuck.
    for (const key of [...names, ...addresses]) {
      const outcome = await users.set('newcomer', [key]);
      if (!outcome.isOurs) expect(ACCOUNTS).toContain(outcome.owner);
    }
    await users.release('newcomer');
    const owners = await ownersOf(names);
    expect(owners).toEqual([...new Set(await ownersOf(addresses))]);
    expect(owners.length).toBeGreaterThan(0);
    for (const account of ACCOUNTS) await users.release(account);
    expect(await users.set('newcomer', [...names, ...addresses])).toEqual({ isOurs: true });
  },
);
