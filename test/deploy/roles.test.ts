import type { NatsConnection } from 'nats';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { deniedIn } from '../../src/common/nats-libraries/nats-errors.ts';
import { SecuredNats } from '../support/secured-nats.ts';

let nats: SecuredNats;
beforeAll(async () => {
  nats = await SecuredNats.start();
});
afterAll(() => nats?.stop());

const MEMBERS = ['n1', 'n2', 'n3'];
const USERS = [...MEMBERS, 'observer', 'writer', 'reader', 'watcher', 'consumer', 'operator', 'admin'];
/** Who hears what members say to all, and answers reads. */
const ANSWERING = [...MEMBERS, 'observer'];

/** Each subject, with the users that may publish there. */
const PUBLISH: readonly (readonly [subject: string, users: readonly string[]])[] = [
  ['register.write.orders.17', ['writer', 'admin']],
  ['register.batch.write.orders', ['writer', 'admin']],
  ['register.read.orders.17', ['writer', 'reader', 'consumer', 'operator', 'admin']],
  ['register.batch.read.orders', ['writer', 'reader', 'consumer', 'operator', 'admin']],
  ['register.ping.orders.epoch-1', ['writer']],
  // Another's registers.
  ['register.ping.users.epoch-1', []],
  ['register.write.users.17', ['admin']],
  ['register.read.users.17', ['operator', 'admin']],
  ['register.batch.write.users', ['admin']],
  ['register.batch.read.users', ['operator', 'admin']],
  // These name registers in the payload.
  ['register.write', []],
  ['register.read', ['operator']],
  ['register.decided.orders.17', MEMBERS],
  ['_register.@.cluster.open.n1', ['n1']],
  ['_register.@.prefix.presence.n2', ['n2']],
  ['_register.n1.member.probe.n3', ['n3']],
  ['_register.n1.session.17.n2', ['n2']],
  ['_register.n1.status.get', ['operator']],
  ['_register.n1.pull', ['operator']],
  ['_register.n1.stream.check', ['operator']],
  ['_register.@.trace.watch', ['operator']],
  ['$RETIRE.register.@.orders.17', ['operator', 'admin']],
  ['$SRV.STATS.register', [...MEMBERS, 'operator']],
  ['_INBOX.writer.17', ANSWERING],
  ['_R_.17', ANSWERING],
  ['_register.@.prefix.read.observer', ['observer']],
  ['$JS.API.STREAM.INFO.register_decided', [...MEMBERS, 'consumer', 'operator']],
  ['$JS.API.STREAM.CREATE.register_decided', ['operator']],
  ['$JS.API.STREAM.DELETE.register_decided', ['admin']],
  ['$JS.API.CONSUMER.CREATE.register_decided', ['consumer', 'operator']],
  ['$JS.API.CONSUMER.CREATE.another', []],
  ['$JS.API.STREAM.MSG.DELETE.register_decided', MEMBERS],
  ['$JS.API.STREAM.MSG.GET.register_decided', [...MEMBERS, 'consumer', 'operator']],
  ['$JS.API.STREAM.LIST', MEMBERS],
  ['$JS.API.STREAM.PURGE.register_decided', []],
  ['elsewhere', []],
];

const SUBSCRIBE: typeof PUBLISH = [
  ['_INBOX.writer.>', ['writer']],
  ['_INBOX.reader.>', ['reader']],
  ['_INBOX.consumer.>', ['consumer']],
  ['_INBOX.admin.>', ['admin']],
  ['_INBOX.operator.>', ['operator']],
  ['_INBOX.observer.>', ['observer']],
  ['_INBOX.n1.>', ['n1']],
  ['_INBOX.>', []],
  ['register.decided.orders.>', ['writer', 'reader', 'watcher', 'consumer', 'operator']],
  ['register.decided.>', ['operator']],
  ['register.ping.orders.epoch-1', ['writer']],
  ['register.write', MEMBERS],
  ['register.write.>', MEMBERS],
  ['register.batch.write.>', MEMBERS],
  ['register.read', ANSWERING],
  ['register.read.>', ANSWERING],
  ['register.batch.read.>', ANSWERING],
  ['register.write.orders.>', MEMBERS],
  ['$RETIRE.register.@.>', MEMBERS],
  ['_register.@.>', ANSWERING],
  ['_register.n1.>', ['n1']],
  ['_register.n2.>', ['n2']],
  ['_register.n3.>', ['n3']],
  ['$SRV.>', ANSWERING],
  ['elsewhere', []],
  ['>', []],
];

/** A subject that nobody may publish to. */
const LAST = 'the.last.one';

/** Tries all subjects, and lists those that NATS denies. */
async function deniedTo(connection: NatsConnection): Promise<string[]> {
  const denied: string[] = [];
  const listen = async () => {
    for await (const status of connection.status()) {
      const { operation, subject } = deniedIn(status) ?? {};
      if (subject === LAST) return;
      if (operation !== undefined) denied.push(`${operation} ${subject}`);
    }
  };
  const heard = listen();
  for (const [subject] of PUBLISH) connection.publish(subject);
  for (const [subject] of SUBSCRIBE) connection.subscribe(subject, { callback: () => undefined });
  connection.publish(LAST);
  await heard;
  return denied;
}

describe('with the roles of deploy/nats', () => {
  test.each(USERS)('%s may do what is listed for it, and nothing else', async (user) => {
    const without = (table: typeof PUBLISH, operation: string) =>
      table.flatMap(([subject, users]) => (users.includes(user) ? [] : [`${operation} ${subject}`]));
    const expected = [...without(PUBLISH, 'publish'), ...without(SUBSCRIBE, 'subscribe')];
    expect(await deniedTo(await nats.connect(user))).toEqual(expected);
  });
});
