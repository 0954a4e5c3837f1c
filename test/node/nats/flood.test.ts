import { expect, test, vi } from 'vitest';
import { refused } from '../../../src/common/contract/outcomes.ts';
import { Intake } from '../../../src/node/nats/service/intake.ts';
import { startRegisterService } from '../../../src/node/nats/service/service.ts';
import { connectTo } from '../../support/connect.ts';
import { FakeMember } from '../../support/fake-member.ts';
import { natsServer } from '../../support/host.ts';

const REFUSED = 200;

test('a write overtakes a flood of refusals, and a service that stops sends all of them', async () => {
  const connection = await connectTo((await natsServer()).url);
  const member = new FakeMember();
  const write = vi.spyOn(member, 'write');
  for (let each = 0; each < REFUSED; each += 1) {
    write.mockImplementationOnce((_name, _proposal, done) => done(refused(429, 'Busy.')));
  }
  let readings = 0;
  const intake = new Intake(() => readings++ / 4);
  const options = { settings: { valueBytesMax: 100 }, newOpId: () => 'op', version: '1.2.3' };
  const service = await startRegisterService({ ...options, connection, member, intake });
  service.takeWrites(true);
  service.open();

  const outcomes: unknown[] = [];
  connection.subscribe('in.box', {
    callback: (_, { headers }) => void outcomes.push(headers?.get('Register-Outcome')),
  });
  for (let each = 0; each <= REFUSED; each += 1) connection.publish('register.write.a', '1', { reply: 'in.box' });
  await service.stop();
  expect(outcomes.toSorted()).toEqual([...Array(REFUSED).fill('refused'), 'won']);
  expect(outcomes.at(-1)).toBe('refused');
});
