import { expect, test } from 'vitest';
import {
  type ErasureAnswer,
  erasureVerdict,
  NOT_ERASABLE,
  streamProgressIn,
} from '../../../src/cli/admin/stream/erasure-verdict.ts';
import type { StreamErasure } from '../../../src/common/contract/decisions-stream.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';

const CREATED_MS = Date.UTC(2026, 0, 1);
const ofServer = { refusesFirst: true, created: new Date(CREATED_MS).toISOString() };
const storage = { deniesDelete: false, hasGaps: true, deletesOnly: true, replicas: 1, ...ofServer } as const;
const found = (erasedEntries: number, more: Partial<StreamErasure> = {}) => ({
  erasure: { deniesPurge: false, erasedEntries, storage, copies: [], ...more },
});
const unknown = (problem: string) => ({
  state: 'unknown',
  erasedEntries: 0,
  problem: expect.stringContaining(problem),
});
const left = (confirmedEntries: number, leftMs = CREATED_MS) => ({
  departures: [{ member: 'n9', confirmedEntries, leftMs }],
});
const inDoubt = (problem: string) => ({ ...unknown(problem), erasedEntries: 2 });
const TIMED_OUT = { error: 'no answer', isMereSilence: true };
const ERASED = { state: 'erased', erasedEntries: 2 };
const UNDELETABLE = { ...storage, deniesDelete: true, deletesOnly: false };
const DENIED = found(0, { deniesPurge: true, storage: UNDELETABLE });
const KEPT = { state: 'not erasable', erasedEntries: 0, problem: NOT_ERASABLE };

test.each<[string, (ErasureAnswer | undefined)[], boolean, object | undefined]>([
  ['no member remembers one', [{}, { denial: 'denied' }], false, undefined],
  ['one member remembers one', [{}, { error: 'out of reach' }], false, unknown('out of reach')],
  ['one member that remembers none gets no answer', [{}, TIMED_OUT], false, undefined],
  ['no member gets an answer', [TIMED_OUT], false, unknown('no answer')],
  ['one member is silent', [{}, undefined], false, unknown('n2 did not say')],
  ['all members are silent', [undefined], false, unknown('_register.*.stream.check')],
  ['only the tool finds it', [{}], true, unknown('do not reach it')],
  ['only the tool may look', [{}, { denial: 'denied' }], true, unknown('denied')],
  ['one member has erased it', [found(0), found(2), found(1), TIMED_OUT, {}], false, ERASED],
  [
    'an earlier home has an unconfirmed overwrite',
    [found(2), found(0, { hasUnconfirmed: true })],
    false,
    { ...ERASED, state: 'removed', remains: [{ where: 'blocks', advice: expect.stringContaining('n2 asked for') }] },
  ],
  [
    'an overwrite is unconfirmed, and there are other remains',
    [found(2, { hasUnconfirmed: true, storage: { ...storage, deletesOnly: false, replicas: 3 } })],
    false,
    {
      ...ERASED,
      state: 'removed',
      remains: [
        { where: 'blocks', advice: expect.stringContaining('n1 asked for') },
        expect.objectContaining({ where: 'raft logs' }),
      ],
    },
  ],
  [
    'an older server has had it',
    [found(2, { storage: { ...storage, refusesFirst: false } })],
    false,
    inDoubt('2.15.1'),
  ],
  [
    'nothing was deleted from it, whatever the server and the members',
    [found(2, { storage: { ...storage, refusesFirst: false, hasGaps: false }, ...left(0) })],
    false,
    ERASED,
  ],
  [
    'a store has left before it confirmed these rules',
    [found(2), found(0, left(1))],
    false,
    inDoubt('store of n9 left'),
  ],
  ['it has left afterwards', [found(2, left(2))], false, ERASED],
  ['it has left before this stream was created', [found(2, left(0, CREATED_MS - 1))], false, ERASED],
  ['an earlier home may have one, and is silent', [found(2), undefined], false, { ...unknown('n2'), erasedEntries: 2 }],
  ['it cannot tell', [found(2), { error: 'away' }], false, { ...unknown('away'), erasedEntries: 2 }],
  ['no member can erase it', [DENIED], false, KEPT],
  ['only a member of 0.10.0 would purge it', [found(0, { storage: UNDELETABLE }), DENIED], false, KEPT],
  ['a rule is under way', [found(1)], false, { state: 'erasing', erasedEntries: 1 }],
  [
    'a rule is not done',
    [found(1), found(0, { problem: 'full' })],
    false,
    { state: 'erasing', erasedEntries: 1, problem: 'full' },
  ],
  [
    'its copies are not known',
    [found(2, { copies: undefined })],
    false,
    { ...ERASED, state: 'removed', remains: [expect.objectContaining({ where: 'copies' })] },
  ],
])('the progress of the stream if %s', (_, given, isSeen, progress) => {
  const answers = new Map(given.map((answer, at) => [`n${at + 1}`, answer]));
  const needed = { rules: [{ kind: 'name', name: 'users.17' }], entries: 2 } as const;
  expect(streamProgressIn({ answers, isSeen }, needed, subjectsOf())).toEqual(progress);
});

test.each([
  ['erased', undefined, true, 'yes'],
  ['erased', 'erased', true, 'yes'],
  ['erased', 'erased', false, 'unknown'],
  ['erased', 'unknown', true, 'unknown'],
  ['down', 'erased', true, 'unknown'],
  ['down', 'removed', true, 'no'],
  ['behind', 'unknown', false, 'no'],
  ['erasing', undefined, true, 'no'],
] as const)('with a store %s, a stream %s and a quorum %s, the verdict is %s', (ofStore, state, quorum, verdict) => {
  const stores = [{ state: 'erased' }, { state: ofStore }] as const;
  expect(erasureVerdict({ quorum, stores, stream: state && { state, erasedEntries: 0 } })).toBe(verdict);
});
