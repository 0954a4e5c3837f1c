import { describe, expect, test } from 'vitest';
import type { ReadResult } from '../../../src/common/contract/outcomes.ts';
import { refusedAsRetired } from '../../../src/common/contract/retirement.ts';
import { copyByReads, copyFlagged, offerOf, type Target } from '../../../src/node/follow/copy.ts';
import { GoneError, offerAt } from '../../../src/node/follow/source.ts';
import type { Decide } from '../../../src/protocol/messages.ts';
import { DECIDED, DECISION, decidedWith, TestStore, VOTED } from '../../support/member/test-store.ts';

/** A target that lacks everything, and the decisions of each call to it. */
function emptyTarget() {
  const taken: (readonly Decide[])[] = [];
  const target: Target = { lacking: (names) => names, take: (decides) => taken.push(decides) };
  return { target, taken };
}

describe('a copy of a page', () => {
  test('takes the marked decisions, leaves the votes to reads, and ignores registers of epochs', async () => {
    const { target, taken } = emptyTarget();
    const page = offerOf([
      { name: 'marked', ...DECIDED },
      { name: 'voted', ...VOTED },
      { name: '_epoch.1', ...DECIDED },
    ]);
    expect(await copyFlagged(page, target)).toEqual({ lacking: 2, unmarked: ['voted'] });
    expect(taken).toEqual([[{ type: 'decide', name: 'marked', decision: DECISION }]]);
  });

  test('hands over each decision once, 512 at a time', async () => {
    const { target, taken } = emptyTarget();
    const names = Array.from({ length: 1_024 }, (_, at) => `r${at}`);
    await copyFlagged(offerOf(names.map((name) => ({ name, ...DECIDED }))), target);
    expect(taken.map((decides) => decides.map(({ name }) => name))).toEqual([names.slice(0, 512), names.slice(512)]);
  });
});

describe('a copy of values that take several answers', () => {
  const NAMES = ['a', 'b', 'c', 'd', 'e', 'f'];

  /** A peer that sends one value in each answer, and a target that has the names in `has`. */
  async function world() {
    const peer = new TestStore('n2');
    await peer.put(decidedWith(new Uint8Array(200_000)), ...NAMES);
    const has = new Set<string>();
    const target: Target = {
      lacking: (names) => names.filter((name) => !has.has(name)),
      take: (decides) => decides.map(({ name }) => has.add(name)),
    };
    return { peer, has, copy: () => copyFlagged(offerAt(peer.source, NAMES), target) };
  }

  test('keeps those that came before the peer fell silent', async () => {
    const { peer, has, copy } = await world();
    peer.onPull = () => peer.pulls.length > 2 && Promise.reject(new GoneError('n2'));
    await expect(copy()).rejects.toThrow(GoneError);
    expect([...has]).toEqual(['a', 'b']);
  });

  test('neither fetches those that the target has got meanwhile, nor leaves them to reads', async () => {
    const { peer, has, copy } = await world();
    peer.onPull = () => has.add('b').add('c').add('e');
    expect(await copy()).toEqual({ lacking: 6, unmarked: [] });
    expect(peer.pulls.map(({ names }) => names)).toEqual([NAMES, ['d'], ['f']]);
  });
});

describe('a register whose read', () => {
  const copy = async (result: ReadResult | undefined) => {
    const { target, taken } = emptyTarget();
    const { undecided, failed } = await copyByReads(['a'], target, (_, done) => done(result));
    return { taken, undecided, failed: [...failed] };
  };

  test('finds a decision is copied', async () => {
    const taken = [[{ type: 'decide', name: 'a', decision: DECISION }]];
    expect(await copy({ outcome: 'decided', decision: DECISION })).toEqual({ taken, undecided: [], failed: [] });
  });

  test('finds nothing stays undecided', async () => {
    expect(await copy({ outcome: 'empty' })).toEqual({ taken: [], undecided: ['a'], failed: [] });
  });

  test('is answered "retired" stays undecided, because the target may lack that rule', async () => {
    expect(await copy(refusedAsRetired('a'))).toEqual({ taken: [], undecided: ['a'], failed: [] });
  });

  test('times out, or is ended by another epoch, has failed', async () => {
    expect(await copy({ outcome: 'unavailable' })).toEqual({ taken: [], undecided: [], failed: ['a'] });
    expect(await copy(undefined)).toEqual({ taken: [], undecided: [], failed: ['a'] });
  });
});
