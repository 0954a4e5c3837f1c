import { expect, test } from 'vitest';
import { remainsOf } from '../../../src/cli/admin/stream/remains.ts';
import { decisionsStreamSettings } from '../../../src/common/contract/decisions-stream.ts';
import { storageOf } from '../../../src/common/contract/stream-storage.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import type { Retirement } from '../../../src/protocol/retirement.ts';

const CREATED = '2027-01-01T12:00:00.123456789Z';
const [EARLIER, LATER] = [{ atMs: Date.parse(CREATED) - 1_000 }, { atMs: Date.parse(CREATED) + 1_000 }];
const NAME = { kind: 'name', name: 'users.17' } as const;
const createdOn = (version: string) => ({ '_nats.ver': version, '_nats.req.level': '0' });

test.each<[string, number, Record<string, string>, Retirement, boolean]>([
  ['is on 2.10, which reports no version', 3, {}, { ...NAME, made: LATER }, true],
  ['is on a version that was not run', 3, createdOn('2.14.0'), { ...NAME, made: LATER }, true],
  ['has moved from 2.10 to 2.15.1', 3, { '_nats.ver': '2.15.1' }, { ...NAME, made: LATER }, true],
  ['may be older than the rule', 3, {}, NAME, true],
  ['may be older than the last move of a mark', 3, {}, { kind: 'time', name: 'a', before: 1, made: EARLIER }, true],
  ['is younger than the rule', 3, {}, { ...NAME, made: EARLIER }, false],
  ['has one replica', 1, {}, { ...NAME, made: LATER }, false],
  ['was created on 2.15.1', 3, createdOn('2.15.1'), { ...NAME, made: LATER }, false],
])('whether the Raft logs are named for a stream without gaps that %s', (_, replicas, metadata, rule, areNamed) => {
  const config = { ...decisionsStreamSettings(subjectsOf(), replicas), metadata };
  const storage = storageOf({ created: CREATED, config, state: { last_seq: 5, messages: 5 } });
  const remains = remainsOf({ deniesPurge: false, erasedEntries: 1, storage, copies: [] }, [rule], subjectsOf());
  expect(remains.map(({ where }) => where)).toEqual(areNamed ? ['raft logs'] : []);
});
