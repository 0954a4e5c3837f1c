import { connect, type NatsConnection } from '@nats-io/transport-node';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createRegisters, type Registers } from '../../src/index.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { PATIENT, unhurried } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
let connection: NatsConnection;
let registers: Registers;
beforeEach(async () => {
  world = await startServiceWorld();
  connection = await connect({ servers: world.server.url, reconnectTimeWait: 50, maxReconnectAttempts: -1 });
  registers = createRegisters(connection, PATIENT);
});
afterEach(async () => {
  await connection.close();
  await world.close();
});

const never = () => new Promise<never>(() => undefined);
const caught = (promise: Promise<unknown>) =>
  promise.then(
    () => undefined,
    (error: unknown) => error,
  );

describe('over a connection of @nats-io/nats-core 3', () => {
  test('registers are written, read and waited for', async () => {
    const { opId } = await registers.write('orders.17', { owner: 'alice' }, { opId: 'op-1' });
    expect(world.member.writes[0]).toMatchObject({ opId });
    expect(await registers.write('orders.17', 'bob')).toMatchObject({ outcome: 'lost', winner: 'op-1' });
    expect(await registers.read('orders.17')).toEqual({ owner: 'alice' });
    expect(await registers.waitFor('orders.17')).toMatchObject({ value: { owner: 'alice' } });
  });

  test('a write that nobody answers is tried again, and one that stays so is unknown', async () => {
    const impatient = createRegisters(connection, { ...PATIENT, tryTimeoutMs: 300 });
    world.member.nextWrites.push(never);
    expect(await impatient.write('a', 1)).toMatchObject({ outcome: 'won' });
    world.member.nextWrites.push(...Array(10).fill(never));
    expect(await caught(impatient.write('b', 1, { timeoutMs: 1_500 }))).toMatchObject({ code: 'STELE_UNKNOWN' });
  });

  test('what NATS refuses is told apart: nobody serves, too large, closed', async () => {
    expect(await caught(registers.write('a', new Uint8Array(2_000_000)))).toMatchObject({ status: 413 });
    await world.stopService();
    expect(await caught(createRegisters(unhurried(connection), { timeoutMs: 300 }).write('a', 1))).toMatchObject({
      status: 503,
      message: expect.stringMatching(/No member serves registers/),
    });
    await connection.close();
    expect(await caught(registers.read('a'))).toMatchObject({ status: 503, message: expect.stringMatching(/closed/) });
    expect(() => registers.watch()).toThrow(/closed/);
  });

  test('what its user may not do is refused with 403, and a watch that it may not have throws', async () => {
    const permissions = 'publish: { deny: ["register.write.>"] }, subscribe: { deny: ["register.>"] }';
    const user = `{ user: u, password: p, permissions: { ${permissions} } }`;
    const server = await startNatsServer({ config: `authorization: { users: [${user}] }` });
    const limited = await connect({ servers: server.url, user: 'u', pass: 'p' });
    try {
      const forbidden = createRegisters(limited, PATIENT);
      expect(await caught(forbidden.write('a', 1))).toMatchObject({ code: 'STELE_REFUSED', status: 403 });
      const loop = async () => {
        for await (const _ of forbidden.watch());
      };
      expect(await caught(loop())).toMatchObject({ status: 403 });
    } finally {
      await limited.close();
      await server.stop();
    }
  });

  test('a watch has a gap where the connection was lost', async () => {
    const watch = registers.watch();
    await connection.flush();
    await world.server.kill();
    const server = await startNatsServer({ port: world.server.port });
    try {
      for await (const { type } of watch) {
        expect(type).toBe('gap');
        break;
      }
    } finally {
      await server.stop();
    }
  });
});
