import { describe, expect, test } from 'vitest';
import {
  type Evidence,
  type Finding,
  findingOn,
  isLastResort,
  type Vote,
  verdictOnSalvage,
  type Witness,
  Witnesses,
} from '../../../src/cli/admin/recovery/salvage-verdict.ts';

const THREE = ['n1', 'n2', 'n3'];

interface Traits extends Partial<Omit<Witness, 'facts'>> {
  readonly members?: readonly string[];
  readonly epoch?: number;
  readonly isSealed?: boolean;
}

/** An intact store with 50 commits, in its second incarnation. Its identity was written after 10 of them. */
function store(member: string, { members = THREE, epoch = 0, isSealed = false, ...traits }: Traits = {}): Witness {
  const identity = { cluster: 'stele', member, members, epoch, storeId: member, incarnation: 2 };
  const { commits = 50 } = traits;
  return {
    facts: { identity, commits, enrolled: true, isSealed, peers: new Map(), followed: new Map() },
    ...{ dataDir: member, storeIds: [member], commits, commitsInFile: 10, commitsAtIdentity: 10 },
    ...{ isIdentityCertain: true, isEndCertain: true, isSilentOn: () => false, ...traits },
  };
}

const OPEN_END = { isEndCertain: false };
const UNSURE = { isEndCertain: false, isIdentityCertain: false };
const GAP = { isSilentOn: () => true };
const twin = (traits: Traits) => store('n1', { dataDir: 'twin', ...traits });
const nameless = (traits: Traits): Witness => ({ ...twin({ ...UNSURE, ...traits }), facts: undefined });
const backup = (storeId: string, commits: number, epoch = 0) => ({ path: 'backup', storeId, commits, epoch });

describe('a store counts for its member', () => {
  type Case = [beside: string, others: Witness[], backups: ReturnType<typeof backup>[], outcome: string];
  test.each<Case>([
    ['nothing', [], [], 'counts'],
    ['an equal copy', [twin({})], [], 'counts'],
    ['a shorter copy', [twin({ commits: 49 })], [], 'counts'],
    ['a longer copy', [twin({ commits: 51 })], [], 'twin is newer'],
    ['a longer copy with an open end', [twin({ commits: 51, ...UNSURE })], [], 'twin is newer'],
    ['a copy with an open end', [twin({ commits: 10, ...UNSURE })], [], 'twin may be newer'],
    ['such a copy that lacks commits of its file', [twin({ commits: 9, ...UNSURE })], [], 'counts'],
    ['a short store without identity that may be a copy', [nameless({ commits: 9 })], [], 'twin may be newer'],
    ['a long one', [nameless({ commits: 51 })], [], 'twin may be newer'],
    ['a store without identity that is no copy', [nameless({ storeIds: [] })], [], 'counts'],
    ['a longer store of another member', [store('n3', { commits: 51, ...UNSURE })], [], 'counts'],
    ['an equal backup', [], [backup('n1', 50)], 'counts'],
    ['a longer backup', [], [backup('n1', 51)], 'backup is newer'],
    ['a longer backup of another member', [], [backup('n3', 51)], 'counts'],
    ['a backup of a later epoch', [], [backup('n3', 1, 1)], 'backup is newer'],
  ])('beside %s', (_, others, backups, outcome) => {
    const [n1, n2] = [store('n1'), store('n2')];
    const witnesses = new Witnesses([n1, n2, ...others], backups);
    const { data = 'n1', by, isCertain } = witnesses.superseded.get(n1) ?? {};
    expect([data, by ? `${by} ${isCertain ? 'is' : 'may be'} newer` : 'counts']).toEqual(['n1', outcome]);
    expect(witnesses.areMajority((one) => one === n1 || one === n2)).toBe(outcome === 'counts');
  });

  test('but not if a copy that does not fit has been sealed since', () => {
    const sealed = twin({ isSealed: true });
    expect(new Witnesses([store('n1'), store('n2'), sealed], []).areMajority((one) => one !== sealed)).toBe(false);
  });
});

describe('a register without a decision', () => {
  type Cast = Partial<Vote['ballot'] & Pick<Vote, 'commit'>> | null;
  const [V, NONE]: Cast[] = [{}, null];
  const three = (traits: Traits, third = traits) => [store('n1', traits), store('n2', traits), store('n3', third)];
  const [inEpoch0, inEpoch1] = [three(GAP), three({ ...GAP, epoch: 1 })];
  const opening = { round: 0 };
  const lostOpening = { round: 0, incarnation: 1 };
  const fourOf = (...members: string[]) =>
    members.map((member) => store(member, { ...GAP, members: [...THREE, 'n4'] }));

  test.each<[when: string, stores: Witness[], votes: (Cast | undefined)[], Finding]>([
    ['no store is silent', three({}), [], 'heard'],
    ['one is silent', three({}, GAP), [], 'heard'],
    ['two are silent', three(GAP, {}), [], 'open'],
    ['two have an open end', three(OPEN_END, {}), [], 'open'],
    ['the only store is not silent', [store('n1')], [V], 'undamaged'],
    ['one of two stores is silent', [store('n1'), store('n2', GAP)], [V], 'open'],
    ['two have the same vote', inEpoch0, [NONE, V, V], 'settled'],
    ['the third has another one', inEpoch0, [{ round: 9 }, V, V], 'settled'],
    ['their ballots differ', inEpoch0, [V, { round: 2 }], 'open'],
    ['both votes are of one member', [store('n1', GAP), twin(GAP)], [V, V], 'open'],
    ['they are half of four members', fourOf('n1', 'n2'), [V, V], 'open'],
    ['their ends are open', three(OPEN_END), [V, V], 'settled'],
    ['an identity is not certain', three(GAP, UNSURE), [NONE, V, V], 'agreed'],
    ['that leaves two others', three(GAP, UNSURE), [V, V, V], 'settled'],
    ['that leaves two others, and a third vote differs', three(GAP, UNSURE), [{ round: 9 }, V, V], 'agreed'],
    ['no identity is certain', three(UNSURE), [V, V, V], 'agreed'],
    ['the only vote is of a store without identity', [store('n2', GAP), nameless({})], [NONE, V], 'open'],
    ['a third store is of an earlier epoch', three({ ...GAP, epoch: 1 }, GAP), [V, V], 'settled'],
    [
      'all are of an earlier epoch, with more members',
      [...fourOf('n1', 'n2', 'n4'), store('n3', { epoch: 1 })],
      [V, V, V],
      'open',
    ],
    ['one has no identity', [store('n2', GAP), nameless({})], [V, V], 'open'],
    ['one is sealed', three(GAP, { ...GAP, isSealed: true }), [NONE, V, V], 'agreed'],
    ['one is an old copy', [...inEpoch0, twin({ ...GAP, commits: 51 })], [V, V], 'agreed'],
    ['one is of an earlier epoch', three({ ...GAP, epoch: 1 }, GAP), [NONE, V, V], 'open'],
    ['they are before the last start, in epoch 0', inEpoch0, [{ commit: 10 }, { commit: 10 }], 'settled'],
    ['one is before the last start, in a later epoch', inEpoch1, [V, { commit: 10 }], 'agreed'],
    ['both are after it', inEpoch1, [{ commit: 11 }, { commit: 11 }], 'settled'],
    ['an opening has the vote of the home', inEpoch0, [lostOpening, lostOpening], 'settled'],
    ['it lacks that vote, and the home has not restarted', inEpoch0, [NONE, opening, opening], 'settled'],
    ['it has one vote only', inEpoch0, [NONE, opening], 'open'],
    ['the home has restarted', inEpoch0, [NONE, lostOpening, lostOpening], 'agreed'],
    ['the home is lost', inEpoch0.slice(1), [opening, opening], 'agreed'],
    [
      'the identity of the home is not certain',
      [store('n1', UNSURE), ...inEpoch0.slice(1)],
      [NONE, opening, opening],
      'agreed',
    ],
    [
      'the home is sealed',
      [store('n1', { ...GAP, isSealed: true }), ...inEpoch0.slice(1)],
      [NONE, opening, opening],
      'agreed',
    ],
  ])('if %s', (_, stores, casts, finding) => {
    const votes = stores.flatMap((one, at): Vote[] => {
      const { commit = 20, ...ballot } = casts[at] ?? {};
      return casts[at] ? [{ store: one, commit, ballot: { round: 1, member: 'n1', incarnation: 2, ...ballot } }] : [];
    });
    expect(findingOn(new Witnesses(stores, []), 'a', votes)).toBe(finding);
  });

  test('is in doubt until its votes are known', () => {
    expect(findingOn(new Witnesses(inEpoch0, []), 'a')).toBe('open');
  });

  test.each<[of: string, Witness, commit: number, Finding, isLast: boolean]>([
    ['a store that is not silent', store('n1', { epoch: 1 }), 10, 'heard', false],
    ['a silent store, perhaps of an earlier epoch', store('n1', { ...GAP, epoch: 1 }), 10, 'heard', true],
    ['such a store, on a settled register', store('n1', { ...GAP, epoch: 1 }), 10, 'settled', true],
    ['such a store, on a register in doubt', store('n1', { ...GAP, epoch: 1 }), 10, 'agreed', false],
    ['a silent store, of its present epoch', store('n1', { ...GAP, epoch: 1 }), 11, 'settled', false],
    ['a sealed store', store('n1', { ...GAP, isSealed: true }), 11, 'heard', true],
    ['a store whose identity is not certain', store('n1', UNSURE), 11, 'heard', true],
    ['a store without identity', nameless({ isIdentityCertain: true }), 11, 'heard', true],
  ])('ranks the vote of %s', (_, one, commit, finding, isLast) => {
    expect(isLastResort(one, 'a', commit, () => finding)).toBe(isLast);
  });
});

describe('the verdict on a salvage', () => {
  const [n1, n2, n3] = THREE.map((member) => store(member)) as [Witness, Witness, Witness];
  const NO_DOUBT = { names: [], agreed: [], unnamed: 0, mayBeMore: false, rules: [] };
  const inN1 = (isIndexed: boolean, ...counts: (number | undefined)[]): Partial<Evidence<Witness>> => ({
    namelessIn: (one) => (one === n1 ? { isIndexed, counts } : { isIndexed: true, counts: [0] }),
  });
  const found = (findings: Record<string, Finding>) => ({ findings: new Map(Object.entries(findings)) });
  const [SAFE, DOUBT, MINORITY] = ['nothing is lost', 'in doubt', 'no majority'];

  test.each<[given: string, Witness[], Partial<Evidence<Witness>>, outcome: string, doubt: object]>([
    ['an intact majority', [n1, n2], {}, SAFE, {}],
    ['a minority', [n1], {}, MINORITY, {}],
    ['no identity at all', [nameless({})], {}, MINORITY, { mayBeMore: true }],
    ['an old copy', [n1, n2, twin({ commits: 51 })], {}, SAFE, {}],
    ['an open end', [n1, store('n2', OPEN_END)], {}, DOUBT, { mayBeMore: true }],
    ['an open end beside a majority', [n1, n2, store('n3', OPEN_END)], {}, SAFE, {}],
    ['a copy in place of an open end', [n1, n2, twin(UNSURE)], {}, DOUBT, { mayBeMore: true }],
    ['two copies with open ends', [store('n1', UNSURE), n2, twin(UNSURE)], {}, DOUBT, { mayBeMore: true }],
    ['entries without a name', [n1, n2], inN1(true, 2), DOUBT, { unnamed: 2 }],
    ['such entries beside a majority', [n1, n2, n3], inN1(true, 2), SAFE, {}],
    ['such entries in one part of a store', [n1, n2], inN1(true, 0, 2), DOUBT, { unnamed: 2 }],
    ['gaps that the index lacks', [n1, n2], inN1(false, 2, 3), DOUBT, { unnamed: 5 }],
    ['such a gap without new registers', [n1, n2], inN1(false, 0), DOUBT, {}],
    ['such a gap at the end', [n1, n2], inN1(false, 2, undefined), DOUBT, { unnamed: 2, mayBeMore: true }],
    ['safe registers', [n1, n2], found({ a: 'heard', b: 'settled' }), SAFE, {}],
    ['others', [n1, n2], found({ b: 'agreed', a: 'open' }), DOUBT, { names: ['a', 'b'], agreed: ['b'] }],
    ['a lost rule', [n1, n2], { rules: [2] }, DOUBT, { rules: [2] }],
  ])('with %s', (_, stores, evidence, outcome, doubt) => {
    const intact = { findings: new Map(), rules: [], namelessIn: () => ({ isIndexed: true, counts: [0] }) };
    expect(verdictOnSalvage(new Witnesses(stores, []), { ...intact, ...evidence })).toMatchObject({
      isNone: outcome === SAFE,
      lacksMajority: outcome === MINORITY,
      doubt: { ...NO_DOUBT, ...doubt },
    });
  });

  test('names the member of a store that a backup shows to be old as lost', () => {
    const { loss } = new Witnesses([n1, n2], [backup('n1', 51)]);
    expect(loss).toMatchObject({ isNone: false, lost: [{ member: 'n1' }, { member: 'n3' }] });
  });
});
