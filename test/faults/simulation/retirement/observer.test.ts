import { expect, it } from 'vitest';
import { isRetired } from '../../../../src/common/contract/retirement.ts';
import { explain } from '../report.ts';
import { play } from '../scene.ts';

it('an observer that has missed a retirement and a change of members comes to refuse the names, and erases them', async () => {
  const answers: string[] = [];
  const run = await play(async (scene) => {
    await scene.start();
    const observer = scene.startObserver('o1', 'n2');
    const read = async (name: string) => {
      observer.process?.read(name, (result) =>
        answers.push(`${name} ${isRetired(result) ? 'retired' : result.outcome}`),
      );
      await scene.pass(100);
    };
    for (const name of ['a.1', 'b']) await scene.write('n1', name, 'x');
    await scene.until(() => observer.disk.registers.has('b'));
    scene.isolate('o1');
    await scene.write('n1', 'a.2', 'x');
    await scene.retire('n3', 'a');
    scene.change('n2', { home: 'n2' });
    await scene.untilEpoch(1, 'n1', 'n2', 'n3');
    await read('a.2');
    scene.world.network.heal();
    await scene.until(() => observer.disk.erased.has('a.1'));
    for (const name of ['a.1', 'a.3', 'b', 'c']) await read(name);
    expect([...observer.disk.erased.keys()]).toEqual(['a.1']);
  });
  expect([...explain(run)]).toEqual([]);
  expect(answers).toEqual(['a.2 retired', 'a.1 retired', 'a.3 retired', 'b decided', 'c empty']);
});

it('an observer that starts serves only once it has the rules of a majority', async () => {
  const answers: string[] = [];
  const run = await play(async (scene) => {
    await scene.start();
    const observer = scene.startObserver('o1', 'n2');
    const read = async (name: string) => {
      await scene.pass(3_000);
      observer.process?.read(name, (result) => answers.push(isRetired(result) ? 'retired' : result.outcome));
      await scene.pass(100);
    };
    for (const name of ['a', 'b']) await scene.write('n1', name, 'x');
    await scene.until(() => observer.disk.registers.has('b'));
    observer.crash();
    scene.isolate('n3');
    await scene.retire('n1', 'a');
    scene.world.network.heal();
    scene.world.network.cut(['o1', 'n3'], ['n1', 'n2']);
    observer.start();
    await read('a');
    scene.world.network.heal();
    for (const name of ['a', 'b']) await read(name);
  });
  expect([...explain(run)]).toEqual([]);
  expect(answers).toEqual(['refused', 'retired', 'decided']);
});
