import { expect, test } from 'vitest';
import { natsServer } from '../support/host.ts';
import { run } from './support.ts';

test('where no member answers, members and learners are told so (3)', async () => {
  const { url } = await natsServer();
  const env = { STELE_NATS: url };
  const list = await run(['members', 'list'], { env });
  expect(list).toMatchObject({ code: 3, stdout: '' });
  expect(list.stderr).toContain('No member answered');
  expect(await run(['init', '--learner', '--id', 'n4', '--data', '/nowhere/n4'], { env })).toMatchObject({ code: 3 });
});
