import { expect, test } from 'vitest';
import { createProgram } from '../../src/cli/program.ts';

test('a flag that takes several values keeps them all, be it given once or several times', async () => {
  const program = await createProgram();
  const rewrite = program.commands.flatMap(({ commands }) => commands).find((command) => command.name() === 'rewrite');
  rewrite?.action(() => undefined);
  const stores = ['--from', '/mnt/n3', '/mnt/n4', '--from', '/mnt/n5'];
  program.parse(['members', 'rewrite', ...stores, '--to', 'new/a1', 'new/a2'], { from: 'user' });
  expect(rewrite?.opts()).toMatchObject({ from: ['/mnt/n3', '/mnt/n4', '/mnt/n5'], to: ['new/a1', 'new/a2'] });
});
