import { describe, expect, test } from 'vitest';
import { BadInputError } from '../../../src/common/contract/errors.ts';
import { problemWithMemberId } from '../../../src/common/contract/names.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';

describe('subjects', () => {
  test('are those of the contract', () => {
    const subjects = subjectsOf();
    expect(subjects).toMatchObject({ write: 'register.write', read: 'register.read' });
    expect(subjects).toMatchObject({ writes: 'register.write.>', reads: 'register.read.>' });
    expect(subjects.writeOf('orders.17')).toBe('register.write.orders.17');
    expect(subjects.readOf('orders.17')).toBe('register.read.orders.17');
    expect(subjects.decidedOf('orders.17')).toBe('register.decided.orders.17');
    expect(subjects).toMatchObject({ batchWrites: 'register.batch.write.>', batchReads: 'register.batch.read.>' });
    expect(subjects.batchWriteOf('orders')).toBe('register.batch.write.orders');
    expect(subjects.batchReadOf('orders')).toBe('register.batch.read.orders');
  });

  test('between members all begin with an underscore and the prefix', () => {
    const subjects = subjectsOf('eu.registers');
    expect(subjects.toMember('n1', 'probe', 'n2')).toBe('_eu.registers.n1.member.probe.n2');
    expect(subjects.toCluster('open', 'n2')).toBe('_eu.registers.@.cluster.open.n2');
    expect(subjects.presenceOf('n2')).toBe('_eu.registers.@.prefix.presence.n2');
    expect(subjects.replyTo('n1', 'abc', 17)).toBe('_eu.registers.n1.abc.17');
    expect(subjects.isInternal('_eu.registers.n1.abc.17')).toBe(true);
    expect(subjects.isInternal('eu.registers.write.x')).toBe(false);
  });

  test.each(['register', 'eu', 'eu.registers', 'a-b.c_d.e'])(
    'give the name back that went in, with prefix %s',
    (prefix) => {
      const subjects = subjectsOf(prefix);
      for (const name of ['orders.17', 'a', 'leader/eu-west.epoch-9', 'write.read.decided']) {
        expect(subjects.nameIn(subjects.writeOf(name))).toBe(name);
        expect(subjects.nameIn(subjects.readOf(name))).toBe(name);
        expect(subjects.nameIn(subjects.decidedOf(name))).toBe(name);
        expect(subjects.scopeIn(subjects.batchWriteOf(name))).toBe(name);
        expect(subjects.scopeIn(subjects.batchReadOf(name))).toBe(name);
      }
    },
  );

  test('between members end with the sender, so that NATS permissions can hold each to its own name', () => {
    const { toMember, toCluster, presenceOf, replyTo, answerBy, replyIn, senderIn } = subjectsOf('eu.registers');
    const reply = replyTo('n1', 'abc', 17);
    const answer = answerBy(reply, 'n2');
    for (const subject of [toMember('n1', 'probe', 'n2'), toCluster('open', 'n2'), presenceOf('n2'), answer]) {
      expect(subject).toMatch(/^_eu\.registers\.[^.]+\.[^.]+\.[^.]+\.n2$/);
      expect(senderIn(subject)).toBe('n2');
    }
    expect(replyIn(answer)).toBe(reply);
  });

  test('for everyone are of no member', () => {
    expect(problemWithMemberId('@')).toBeDefined();
  });

  test.each(['write', 'read', 'decided', 'batch'])('refuse a prefix that has the verb %s in it', (verb) => {
    for (const prefix of [`register.${verb}`, `register.${verb}.eu`, verb, `a.b.${verb}`]) {
      expect(() => subjectsOf(prefix), prefix).toThrow(new RegExp(`"${verb}" is an operation of the service`));
    }
    expect(subjectsOf(`register.${verb}s`).prefix).toBe(`register.${verb}s`);
  });

  test('of no two prefixes are the same, wherever one begins with the other', () => {
    const prefixes = ['register', 'register.eu', 'register.eu.a', 'eu', 'eu.register', 'a', 'a.b'].map(subjectsOf);
    const names = ['x', 'eu.x', 'write.x', 'eu.write.x', 'decided.x', 'batch.write.x'];
    const all = prefixes.flatMap(({ write, read, writeOf, readOf, decidedOf, batchWriteOf, batchReadOf }) => [
      write,
      read,
      ...names.flatMap((name) => [writeOf, readOf, decidedOf, batchWriteOf, batchReadOf].map((of) => of(name))),
    ]);
    expect(new Set(all).size).toBe(all.length);
    const ids = prefixes.flatMap(({ messageIdOf }) => names.map(messageIdOf));
    expect(new Set(ids).size).toBe(ids.length);
  });

  test('and message ids: the name of the register under the default prefix, after its own under any other', () => {
    expect(subjectsOf().messageIdOf('orders.17')).toBe('orders.17');
    expect(subjectsOf('eu').messageIdOf('orders.17')).toBe('eu:orders.17');
  });

  test.each(['', '_register', 'a..b', '.a', 'a.', 'a.>', 'a b', '*'])('refuse the prefix %j', (prefix) => {
    expect(() => subjectsOf(prefix)).toThrow(BadInputError);
  });
});
