import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeBackup } from '../../../src/cli/admin/backup/backup-file.ts';
import { restoreMember } from '../../../src/cli/admin/recovery/restore.ts';
import type { Pulled, PulledRegister } from '../../../src/common/formats/journal.ts';
import { NO_EPOCH } from '../../../src/protocol/epochs.ts';
import { retirementEntryOf } from '../../../src/protocol/register.ts';
import { encodeEntry } from '../../../src/protocol/retirement-log.ts';
import { openStore } from '../../../src/store/open.ts';
import { temporaryDirectory } from '../../support/host.ts';

const REPLICAS = ['n1', 'n2', 'n3'].map((member) => ({ member, storeId: member }));

type Source = Partial<Pulled['sender']> & Partial<Pick<Pulled, 'registers' | 'replicas' | 'end' | 'stream'>>;

function decision(name: string, opId: string, value: Uint8Array = Buffer.from('v')): PulledRegister {
  return {
    name,
    accepted: { ballot: { round: 1, member: 'n1', incarnation: 1 }, proposal: { opId, value } },
    decided: true,
  };
}

const member = (id: string, ...registers: PulledRegister[]): Source => ({ member: id, storeId: id, registers });
const stream = (...registers: PulledRegister[]): Source => ({ cluster: '(stream)', replicas: [], registers });
const observer = (...registers: PulledRegister[]): Source => ({ ...member('o1', ...registers), epoch: NO_EPOCH });

/** Restores backups of some sources, in the given order. Returns the operation ids of the registers a to c. */
async function restore(...sources: readonly Source[]) {
  const directory = await temporaryDirectory();
  const files = sources.map((_, at) => join(directory, `${at}.backup`));
  for (const [at, { registers = [], replicas = REPLICAS, end, stream, ...own }] of sources.entries()) {
    const sender = { cluster: 'c', member: 'm', storeId: 's', epoch: 0, incarnation: 1, session: 'x', commits: 1 };
    async function* pages(): AsyncGenerator<Pulled> {
      const head = {
        sender: { ...sender, ...own },
        next: { commit: own.commits ?? 1, skip: 0 },
        replicas,
        end,
        stream,
      };
      yield { type: 'pulled', ...head, registers };
    }
    await writeBackup(files[at] ?? '', pages(), () => undefined);
  }
  const dataDir = join(directory, 'new');
  const said: string[] = [];
  const error = await restoreMember(files, {
    store: { dataDir, member: 'a1', members: ['a1'], cluster: 'new' },
    onProgress: () => undefined,
    warn: (line) => said.push(line.replace(`${directory}/`, '')),
  }).then(() => undefined, String);
  if (!existsSync(dataDir)) return { said, error };
  const store = await openStore({ dataDir });
  const states = await store.load(['a', 'b', 'c']).finally(() => store.close());
  return { said, error, winners: ['a', 'b', 'c'].map((name) => states.get(name)?.accepted?.proposal.opId) };
}

test('a decision in the stream outranks a vote that lost', async () => {
  const vote = { ...decision('a', 'lost'), decided: false };
  expect(await restore(stream(decision('a', 'won')), member('n1', vote), member('n2'))).toEqual({
    said: [],
    winners: ['won', undefined, undefined],
  });
});

test('a decision of a member outranks that of the stream, and each conflict is named', async () => {
  const inStream = stream(decision('a', 'x'), decision('b', 'same', Buffer.from('other bytes')), decision('c', 'z'));
  expect(await restore(inStream, member('n1', decision('a', 'y')), member('n2', decision('b', 'same')))).toEqual({
    said: [
      'conflict: register a has two values: that of operation "y", and in 0.backup that of operation "x", which is left out.',
      expect.stringContaining('conflict: register b'),
    ],
    winners: ['y', 'same', 'z'],
  });
});

test('streams that differ give every member the same value, in whatever order it gets them', async () => {
  const [one, other] = [stream(decision('a', 'x')), stream(decision('a', 'y'))];
  expect((await restore(one, other)).winners).toEqual((await restore(other, one)).winners);
});

test('journals that contradict each other make no store, and each conflict is named', async () => {
  const of = (opId: string) => ['a', 'b'].map((name) => decision(name, opId));
  expect(await restore(member('n1', ...of('x')), member('n2'), observer(...of('y')), stream())).toEqual({
    said: [expect.stringContaining('conflict: register a'), expect.stringContaining('conflict: register b')],
    error: expect.stringContaining('nothing was created'),
  });
});

test('the stream brings no name back that an observer has retired', async () => {
  const rule = decision(retirementEntryOf(1), 'rule', encodeEntry([{ kind: 'name', name: 'a' }]));
  const { winners } = await restore(stream(decision('a', 'x'), decision('b', 'y')), observer(rule));
  expect(winners).toEqual([undefined, 'y', undefined]);
});

test.each<[string, Source[], string]>([
  ['one member', [member('n1')], 'the votes of n1 of the members n1, n2, n3, which is no majority'],
  ['one member twice', [member('n1'), member('n1')], 'no majority'],
  ['a member, an observer and the stream', [member('n1'), observer(), stream()], 'no majority'],
  ['a member of an earlier epoch', [member('n1'), { ...member('n2'), epoch: 1 }], 'the votes of n2 of'],
  ['an empty new store', [member('n1'), { member: 'n2', storeId: 'new', commits: 0 }], 'the votes of n1 of'],
  ['one member of an earlier release', [{ ...member('n1'), replicas: [] }], 'of n1 alone'],
  ['the stream', [stream()], 'None of these backups is of a member'],
])('backups of less than a majority are in doubt: %s', async (_, sources, why) => {
  expect(await restore(...sources)).toMatchObject({ error: undefined, said: [expect.stringContaining(why)] });
});

/** Dates a backup, on the first day of 2030. */
function madeAt(time: string, source: Source): Source {
  return dated(Date.parse(`2030-01-01T${time}Z`), source);
}

function dated(timeMs: number, source: Source): Source {
  return { ...source, end: { commit: 1, openingsAfter: 1, incarnation: 1, opening: 0, registers: 0, timeMs } };
}

const [N1, N2, N3] = [member('n1'), member('n2'), member('n3')];

test.each<[string, Source[], string]>([
  ['an old one', [madeAt('12:00', N1), madeAt('03:00', N2)], '2030-01-01T03:00:00Z'],
  ['two old ones', [madeAt('02:00', N1), madeAt('03:00', N2), madeAt('12:00', N3)], '2030-01-01T03:00:00Z'],
  ['its twin and an old one', [madeAt('12:00', N1), madeAt('12:00', N1), madeAt('03:00', N2)], '2030-01-01T03:00:00Z'],
  ['an old majority', [madeAt('12:00', observer()), madeAt('03:00', N1), madeAt('03:00', N2)], '2030-01-01T03:00:00Z'],
  ['one without a time', [madeAt('12:00', N1), N2], 'a backup that does not record its time'],
])('a fresh backup beside %s is in doubt', async (_, sources, time) => {
  const said = [expect.stringContaining(`covered only up to ${time}. Acknowledged writes may be missing`)];
  expect(await restore(...sources)).toMatchObject({ error: undefined, said });
});

test('old backups beside those of a fresh majority cause no warning', async () => {
  expect((await restore(madeAt('03:00', N1), madeAt('12:00', N1), madeAt('12:00:20', N2), N3)).said).toEqual([]);
});

test('the only member of a cluster is a majority', async () => {
  expect((await restore({ ...member('n1'), replicas: REPLICAS.slice(0, 1) })).said).toEqual([]);
});

const ago = (minutes: number, source: Source) => dated(Date.now() - 60_000 * minutes, source);
/** Returns the backups of a majority that knows the stream up to sequence 5. */
const withStream = (minutes: number) => [N1, N2].map((one) => ago(minutes, { ...one, stream: { lastSequence: 5 } }));
const upTo = (lastSequence: number, gaps = 0) => ({
  ...stream(),
  commits: lastSequence,
  stream: { lastSequence, gaps },
});
const RULE = decision(retirementEntryOf(1), 'rule', encodeEntry([{ kind: 'name', name: 'a' }]));

test.each<[string, Source[], string]>([
  [
    'one member has seen it',
    [
      { ...N1, stream: { lastSequence: 0 } },
      { ...N2, stream: null },
    ],
    'no backup of it',
  ],
  ['a later backup does not say', [...withStream(9), ago(1, N1), ago(1, N2)], 'no backup of it'],
  ['the members know of later messages', [...withStream(1), ago(2, upTo(4))], 'ends at sequence 4'],
  ['they do, and its backup has no time', [...withStream(1), upTo(4)], 'ends at sequence 4'],
  ['its backup is of last night', [...withStream(600), ago(599, upTo(5))], 'over an hour ago'],
  [
    'its backup has aged since the first member',
    [...withStream(62), ago(61, upTo(5))],
    'other files make another cluster',
  ],
  ['no rule explains its gaps', [...withStream(2), ago(1, upTo(5, 2))], 'lacks 2 of its messages'],
])('the stream is in doubt if %s', async (_, sources, why) => {
  expect((await restore(...sources)).said).toEqual([expect.stringContaining(why)]);
});

test.each<[string, Source[]]>([
  [
    'it was created again, and a copy without a time knows only the first',
    [
      ...[N1, N2].map((one) => ({ ...one, stream: { lastSequence: 5, created: '2026-01-01T00:00:00Z' } })),
      { ...upTo(2), stream: { lastSequence: 2, created: '2026-01-02T00:00:00Z' } },
    ],
  ],
  ['it was deleted since', [...withStream(9), ...[N1, N2].map((one) => ago(1, { ...one, stream: null }))]],
  ['it has a new backup beside an old one', [...withStream(600), ago(601, upTo(4)), ago(1, upTo(9))]],
  ['it has not grown since its backup', [...withStream(1), ago(2, upTo(5))]],
  ['it was created again, and is shorter', [...withStream(600), ago(1, upTo(3))]],
  ['a rule explains its gaps', [...withStream(2), ago(1, upTo(5, 2)), observer(RULE)]],
])('the stream is not in doubt if %s', async (_, sources) => {
  expect(await restore(...sources)).toMatchObject({ error: undefined, said: [] });
});
